using Xunit.Sdk;
using Xunit.v3;

// The clock of a TestCluster waits for all threads of the process.
[assembly: Parallelization(Mode = ParallelMode.None)]
