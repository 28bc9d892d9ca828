using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// Orders the tests for machines with few cores. Classes with <see cref="MostlyWaitsAttribute"/> run first, in
/// parallel. The other, CPU-heavy classes follow in parallel. Those in
/// <see cref="Alone"/> run last, sequentially.
/// </summary>
public sealed class FaultsFirst : XunitTestFramework
{
    protected override ITestFrameworkExecutor CreateExecutor(Assembly assembly) =>
        new Executor(new XunitTestAssembly(assembly, configFilePath: null));

    private sealed class Executor(IXunitTestAssembly assembly) : XunitTestFrameworkExecutor(assembly)
    {
        public override async ValueTask RunTestCases(
            IReadOnlyCollection<IXunitTestCase> testCases,
            IMessageSink executionMessageSink,
            ITestFrameworkExecutionOptions executionOptions,
            CancellationToken cancellationToken
        ) => await new Runner().Run(TestAssembly, testCases, executionMessageSink, executionOptions, cancellationToken);
    }

    private sealed class Runner : XunitTestAssemblyRunner
    {
        /// <summary>These classes take minutes. Starting them last would leave a core idle.</summary>
        private static readonly Type[] Longest =
        [
            typeof(Network.CableFaultTests),
            typeof(Managers.AcrossLeadersTests),
            typeof(Managers.ManagerFaultTests),
            typeof(Managers.HighAvailabilityTests),
            typeof(Clients.MonitorStackTests),
            typeof(Compose.ShopImportTests),
            typeof(Clients.PageClusterTests),
            typeof(Managers.MembershipTests),
            typeof(Clients.SingleSignOnTests),
            typeof(Clients.TranscriptTests),
            typeof(Compose.WellKnownStacksTests),
            typeof(Clients.PageTests),
            typeof(Network.MeshTests),
            typeof(Ingress.BadReleaseTests),
            typeof(Tasks.KillLoopTests),
        ];

        private bool _areFaults;

        protected override async ValueTask<RunSummary> RunTestCollections(
            XunitTestAssemblyRunnerContext ctxt,
            Exception? exception
        )
        {
            _areFaults = true;
            var summary = await base.RunTestCollections(ctxt, exception);
            _areFaults = false;
            summary.Aggregate(await base.RunTestCollections(ctxt, exception));
            return summary;
        }

        protected override List<(IXunitTestCollection Collection, List<IXunitTestCase> TestCases)> OrderTestCollections(
            XunitTestAssemblyRunnerContext ctxt
        ) =>
            [
                .. base.OrderTestCollections(ctxt)
                    .Where(c =>
                        _areFaults == c.TestCases.All(t => t.TestClass.Class.IsDefined(typeof(MostlyWaitsAttribute)))
                    )
                    // The classes of the shared cluster run one after another, which also takes minutes.
                    .OrderByDescending(c => c.Collection.CollectionDefinition == typeof(Labs.SharedCluster))
                    .ThenBy(c =>
                        Array.IndexOf(Longest, c.TestCases[0].TestClass.Class) is >= 0 and var position
                            ? position
                            : Longest.Length
                    ),
            ];
    }
}
