using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Observe.Conditions;

/// <summary>Returns the conditions of the cluster as this manager sees them.</summary>
internal sealed class ConditionReader(
    ManagerHealthTracker managers,
    LocalManager local,
    IManagerMachine machine,
    MonotonicClock clock,
    DataKeyCipher cipher
)
{
    /// <summary>Returns those that alerts and metrics report: all but those of previews.</summary>
    public List<Condition> Read(Snapshot state) =>
        Derive(state).FindAll(condition => !state.IsPreview(condition.Stack));

    /// <summary>Returns those that the caller may see.</summary>
    public List<Condition> ReadFor(Snapshot state, Caller caller) =>
        Derive(state).FindAll(condition => MaySee(caller, condition));

    private List<Condition> Derive(Snapshot state) =>
        ClusterConditions.Derive(
            state,
            new ManagerObservations(
                clock.Wall.GetUtcNow(),
                managers.ListManagers(state),
                clock.Lead,
                local.LeaderLostAt,
                cipher.IsLocked
            )
            {
                StartedAt = managers.StartedAt,
                StoreProblem = machine.FindStoreProblem(),
                LoopProblem = machine.FindLoopProblem(),
                EtcdVersionProblem = local.EtcdVersions?.Problem,
                ClockLeadsSince = clock.LeadsSince,
                FindUnhealthySince = managers.FindUnhealthySince,
                FindOtherOptions = managers.FindOtherOptions,
                FindDiskShare = managers.FindDiskShare,
            }
        );

    private static bool MaySee(Caller caller, Condition condition) =>
        condition.Stack is { } stack
            ? caller.CanSee(stack)
            : caller is { Access: >= AccessLevel.Read, Stack: null }
                || condition.Type
                    is ConditionType.QuorumLost
                        or ConditionType.RestorePending
                        or ConditionType.SecretsLocked
                        or ConditionType.StoreUnwritable;
}
