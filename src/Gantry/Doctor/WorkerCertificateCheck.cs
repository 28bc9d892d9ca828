using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks how long the worker's certificate is still valid. Pure.</summary>
internal static class WorkerCertificateCheck
{
    // A manager that was down for a day is no reason for a warning.
    private static readonly TimeSpan LateRenewal = TimeSpan.FromDays(1);

    public static IEnumerable<DoctorCheck> Evaluate(DataFolderProbeResult folder, DateTimeOffset now)
    {
        if (folder.CertificateEnd is not { } end)
            yield break;
        if (end <= now)
        {
            yield return DoctorCheck.Fail(
                "certificate",
                $"The node's certificate expired on {FormatDate(end)}: managers reject it.",
                "Check the clock, and start Gantry: it renews the certificate when it reaches a manager. If the CA was rotated meanwhile, join again with a new token."
            );
        }
        else if (folder.RenewAt is { } renew && renew + LateRenewal < now)
        {
            yield return DoctorCheck.Warn(
                "certificate",
                $"The node's certificate expires on {FormatDate(end)} and should have been renewed on {FormatDate(renew)}.",
                "Check that gantry worker is running, and see its log for the reason why the certificate was not renewed."
            );
        }
        else
        {
            yield return DoctorCheck.Pass("certificate", $"valid until {FormatDate(end)}, renewed automatically");
        }
    }

    private static string FormatDate(DateTimeOffset time) => $"{time.UtcDateTime:yyyy-MM-dd}";
}
