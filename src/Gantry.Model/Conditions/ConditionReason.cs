namespace Gantry.Model.Conditions;

/// <summary>The causes of conditions, for programs. docs/conditions.md describes them.</summary>
public static class ConditionReason
{
    public const string BackOff = nameof(BackOff);
    public const string ClockWasSet = nameof(ClockWasSet);
    public const string DataInDoubt = nameof(DataInDoubt);
    public const string DiskFull = nameof(DiskFull);
    public const string DiskUsageHigh = nameof(DiskUsageHigh);
    public const string DuplicateKey = nameof(DuplicateKey);
    public const string EngineDown = nameof(EngineDown);
    public const string Failed = nameof(Failed);
    public const string Halted = nameof(Halted);
    public const string Incompatible = nameof(Incompatible);
    public const string MassSilence = nameof(MassSilence);
    public const string MeshDown = nameof(MeshDown);
    public const string NeverConnected = nameof(NeverConnected);
    public const string NoLeader = nameof(NoLeader);
    public const string NodeIsolated = nameof(NodeIsolated);
    public const string NodeUnreachable = nameof(NodeUnreachable);
    public const string NotDeclared = nameof(NotDeclared);
    public const string NotRenewed = nameof(NotRenewed);
    public const string Overdue = nameof(Overdue);
    public const string PassphraseNeeded = nameof(PassphraseNeeded);
    public const string Paused = nameof(Paused);
    public const string PortClosed = nameof(PortClosed);
    public const string PortInUse = nameof(PortInUse);
    public const string Restarted = nameof(Restarted);
    public const string Restored = nameof(Restored);
    public const string RolledBack = nameof(RolledBack);
    public const string RulesFailed = nameof(RulesFailed);
    public const string SetBack = nameof(SetBack);
    public const string SingleNode = nameof(SingleNode);
    public const string SizeFell = nameof(SizeFell);
    public const string StaleCopyChanged = nameof(StaleCopyChanged);
    public const string StoreProblem = nameof(StoreProblem);
    public const string Suspected = nameof(Suspected);
    public const string TaskMoved = nameof(TaskMoved);
    public const string TasksNotReady = nameof(TasksNotReady);
    public const string Unreachable = nameof(Unreachable);
    public const string Unschedulable = nameof(Unschedulable);
}
