using System.Runtime.Versioning;
using Gantry.ClusterTests.Testing;
using Xunit.v3;

[assembly: SupportedOSPlatform("linux")]
[assembly: TestFramework(typeof(FaultsFirst))]
[assembly: Parallelization(MaxThreads = 3)]
