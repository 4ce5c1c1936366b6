# The sample application with the sandbox's image of Node.js.
resources:
  - ../../examples/kine
images:
  - name: node
    newName: localhost/node
    newTag: "26"
