// The scenarios measure how long writes wait, so no other cluster and no build may run beside them.
[assembly: Xunit.v3.Parallelization(MaxThreads = 1)]
