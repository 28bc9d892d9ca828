namespace Gantry.Model.Services;

/// <summary>How the runs of a job are carried out. The number of completions is that of the replicas.</summary>
public sealed record JobPolicy
{
    public static readonly JobPolicy Default = new();

    /// <summary>How often a task that fails is replaced if the file has no number: as often as in Kubernetes.</summary>
    public const int DefaultRetries = 6;

    /// <summary>Finished runs whose tasks and output are kept, as many as in Kubernetes.</summary>
    public const int DefaultHistory = 3;

    /// <summary>How many tasks run at the same time. Null: all.</summary>
    public int? Parallelism { get; init; }

    /// <summary>A run that takes longer has failed. Null: no limit.</summary>
    public TimeSpan? Deadline { get; init; }
}

/// <summary>A service's schedule, as of when a manager first observed it.</summary>
/// <param name="AfterRun">The newest run at that moment: later ones belong to this schedule.</param>
public sealed record ObservedCronSchedule(string Schedule, string? TimeZone, DateTimeOffset At, int AfterRun = 0);
