# Kine for YugabyteDB (main.go):
#   docker build --tag REGISTRY/kine-yugabytedb:0.18.0 components/engines/yugabytedb/kine
FROM golang:1.27 AS build
WORKDIR /kine
COPY go.mod go.sum main.go schema.sql ./
RUN CGO_ENABLED=0 go build -trimpath -ldflags="-s -w" -o /bin/kine

# An instance copies the program out of this image with cp. Kine's own image has the same base.
FROM alpine:3.24
COPY --from=build /bin/kine /bin/kine
USER 65534:65534
ENTRYPOINT ["/bin/kine"]
