using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks the clock: against the manager's if there is one, else whether a time service runs. Pure.</summary>
internal static class ClockCheck
{
    // A larger difference makes times in lists misleading; certificates and tokens tolerate minutes.
    private static readonly TimeSpan WarningSkew = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FailureSkew = TimeSpan.FromMinutes(5);

    private const string SynchronizeHint =
        "Synchronize both clocks with NTP: apt-get install chrony (dnf install chrony, apk add chrony).";

    /// <param name="difference">The other clock minus ours.</param>
    /// <param name="other">The owner of the other clock: <c>manager</c>, <c>server</c>.</param>
    public static DoctorCheck Evaluate(TimeSpan difference, string other)
    {
        var found =
            $"{AgeFormatter.FormatShort(difference.Duration())} {(difference < TimeSpan.Zero ? "ahead of" : "behind")} the {other}'s";
        if (difference.Duration() > FailureSkew)
            return DoctorCheck.Fail(
                "clock",
                $"The clock is {found}: certificates and tokens are rejected.",
                SynchronizeHint
            );
        return difference.Duration() > WarningSkew
            ? DoctorCheck.Warn("clock", $"The clock is {found}.", SynchronizeHint)
            : DoctorCheck.Pass("clock", $"in sync with the clock of the {other}");
    }

    /// <param name="service">The service that sets the clock; null if none is known.</param>
    public static DoctorCheck Evaluate(string? service) =>
        service is null
            ? DoctorCheck.Warn(
                "clock",
                "No time synchronization service is running: the clock may drift by minutes within weeks.",
                "apt-get install chrony (dnf install chrony, apk add chrony). Not needed in a container or virtual machine whose host synchronizes the clock."
            )
            : DoctorCheck.Pass("clock", $"synchronized by {service}");
}
