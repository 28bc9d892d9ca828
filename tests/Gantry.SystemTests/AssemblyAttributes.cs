using System.Runtime.Versioning;
using Gantry.SystemTests.Testing;
using Gantry.Testing.Docker;
using Xunit.v3;

[assembly: SupportedOSPlatform("linux")]
[assembly: AssemblyFixture(typeof(LocalEngine))]
[assembly: TestFramework(typeof(FaultsFirst))]
[assembly: Parallelization(MaxThreads = 3)]
