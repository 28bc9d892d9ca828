using System.Collections.Concurrent;
using Gantry.Model.Api;

namespace Gantry.Nodes.Components;

/// <summary>Knows which loops of this process keep failing. Their restarts would otherwise hide that.</summary>
internal sealed class ComponentFailureTracker(TimeProvider time)
{
    private const int MinFailures = 3;

    /// <summary>Failures that are spread over a longer time are unrelated.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    /// <summary>Longer than the pause between two full passes of the reconcile loop.</summary>
    private static readonly TimeSpan MinRecovery = TimeSpan.FromSeconds(45);

    /// <summary>The timestamps of each component's last failures, oldest first.</summary>
    private readonly ConcurrentDictionary<string, long[]> _failures = [];

    public void Record(string component) =>
        _failures[component] = [
            .. _failures.GetValueOrDefault(component, []).TakeLast(MinFailures - 1),
            time.GetTimestamp(),
        ];

    /// <returns>Null if no component keeps failing. It quotes no exception, because anybody may read <c>/ready</c>.</returns>
    public string? FindProblem() =>
        _failures
            .Where(entry => IsFailing(entry.Value))
            .Select(entry => entry.Key)
            .Order(StringComparer.Ordinal)
            .ToList()
            is [_, ..] names
            ? $"These parts of Gantry keep failing, so their work is not done: {string.Join(", ", names)}. The log has the errors."
            : null;

    /// <summary>Returns the health checks, with one more if a component keeps failing.</summary>
    public IReadOnlyList<ServerSelfCheckResult> AppendTo(IReadOnlyList<ServerSelfCheckResult> checks) =>
        FindProblem() is { } problem ? [.. checks, new("loops", problem)] : checks;

    // A loop that waits long before its work fails less often, and needs longer to prove that it has recovered.
    private bool IsFailing(long[] failures)
    {
        var span = time.GetElapsedTime(failures[0], failures[^1]);
        return failures.Length == MinFailures
            && span <= Window
            && time.GetElapsedTime(failures[^1]) <= MinRecovery + span;
    }
}
