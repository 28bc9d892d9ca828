using Gantry.Manager.Dispatch;
using Gantry.Model.Ids;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Testing;

/// <summary>Checks that the updates sent to each node add up to what a full rebuild gives it.</summary>
internal sealed class IncrementalAssignmentChecker
{
    private readonly Dictionary<NodeId, (AssignmentUpdateBuilder Feed, AssignmentMirror Worker)> _sessions = [];
    private ClusterWideAssignments? _shared;

    /// <summary>Call it with each state in turn.</summary>
    public void Check(Snapshot state)
    {
        if (_shared?.State == state || state.Settings.IsRestoring)
            return;

        _shared = ClusterWideAssignments.Build(state, _shared);
        var rebuilt = ClusterWideAssignments.Build(state);
        foreach (var node in state.Nodes)
        {
            if (!_sessions.TryGetValue(node.Id, out var session))
                _sessions[node.Id] = session = (CreateFeed(node.Id), new AssignmentMirror());
            if (session.Feed.BuildNextMessage(_shared, CancellationToken.None)?.Assignments is { } update)
                session.Worker.Follow(update);

            var expected = new AssignmentMirror();
            expected.Follow(NodeAssignments.Build(rebuilt, node.Id).ToFullUpdate(term: 0, version: 1));
            Assert.Equal(expected.Format(), session.Worker.Format());
        }
    }

    private static AssignmentUpdateBuilder CreateFeed(NodeId node) =>
        new(node, new DnsUpdateThrottle(TimeProvider.System), TimeProvider.System)
        {
            Registration = new WorkerRegistration(new WorkerHello(node, "", "", 0, 0, Facts: null!)),
        };
}
