namespace Gantry.Model.Services;

/// <summary>A <c>pre_deploy</c> command runs as a job beside its service, and is recognized by its name.</summary>
public static class PreDeployJob
{
    private const string Suffix = "-pre-deploy";

    /// <summary>Returns the name of the job that runs the command of this service.</summary>
    public static string GetName(string service) => service + Suffix;

    /// <returns>The name of the service whose command the job runs; null for other specs.</returns>
    public static string? FindServiceName(ServiceSpec spec) => Matches(spec) ? spec.Name[..^Suffix.Length] : null;

    /// <summary>Whether the spec is that of a job which runs a <c>pre_deploy</c> command.</summary>
    public static bool Matches(ServiceSpec spec) =>
        spec is { Mode: ServiceMode.ReplicatedJob, Cron: null } && spec.Name.EndsWith(Suffix, StringComparison.Ordinal);
}
