using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks how many files a container may open, if Gantry sets that limit. Pure.</summary>
internal static class OpenFilesCheck
{
    /// <summary>Elasticsearch refuses to start with fewer, and MongoDB warns below 64,000.</summary>
    private const long MinOpenFiles = 65_535;

    public static IEnumerable<DoctorCheck> Evaluate(EngineConnectionResult engine)
    {
        if (engine is not EngineConnectionResult.Available { OpenFileLimit: { } limit })
            return [];
        var found = $"{limit} for each container without ulimits";
        return
        [
            limit < MinOpenFiles
                ? DoctorCheck.Warn(
                    "open files",
                    $"Only {found}: a database may fail under load.",
                    "Run systemctl edit containerd, set LimitNOFILE=1048576, and restart containerd and Docker."
                )
                : DoctorCheck.Pass("open files", found),
        ];
    }
}
