using Gantry.Model.Managers;

namespace Gantry.Manager.Features.Cluster.Managers;

/// <summary>For a manager that asks no other before it answers: a single one, or one that serves its copy of the state without a leader.</summary>
internal sealed class NoQuorum(Func<EtcdMemberStatus>? getEtcdStatus = null) : IManagerQuorum
{
    public EtcdMemberStatus EtcdStatus => getEtcdStatus?.Invoke() ?? new();

    public Task<bool> ConfirmLeadershipAsync() => Task.FromResult(true);

    public Task<bool> CanConnectAsync(Uri peer, CancellationToken ct) => Task.FromResult(true);
}
