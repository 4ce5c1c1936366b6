// The program of the jobs for certificates. It is the same for all engines.
//
//   node certificates.js make

import { startJob } from "../jobs/start";
import type { CertificatesPlan } from "../plans";
import { runCommand } from "../pod";
import { makeCertificates } from "./job";

runCommand({
    make: async (pod) => {
        const job = await startJob<CertificatesPlan>(pod);
        const outside = job.update?.value.split(",").filter(Boolean) ?? [];
        await makeCertificates(job, outside);
    },
});
