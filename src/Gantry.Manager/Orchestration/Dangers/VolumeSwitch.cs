using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Dangers;

/// <summary>A path at which a service has data in a volume now, and gets other storage with a deploy.</summary>
/// <param name="Service">The service's full name after the deploy.</param>
/// <param name="Source">The name or name template of the present volume.</param>
/// <param name="Volumes">The existing volumes that <paramref name="Source"/> stands for.</param>
/// <param name="Replacement">The mount at this path after the deploy; null if there is none.</param>
internal sealed record VolumeSwitch(
    string Service,
    string Path,
    string Source,
    IReadOnlyList<string> Volumes,
    Mount? Replacement
)
{
    /// <summary>The service would start without its data, which is a danger. Other switches cause a warning.</summary>
    public bool StartsEmpty { get; init; }

    /// <summary>Where the service mounts the present volume after the deploy; null if nowhere.</summary>
    public string? NewPath { get; init; }

    /// <summary>The host folder for which the present volume is only another name; null if it is none.</summary>
    public string? Folder { get; init; }

    private string VolumeNames => string.Join(", ", Volumes);

    /// <summary>Returns the warning of a deploy that makes this change.</summary>
    public string Describe()
    {
        if (NewPath is not null)
            return $"{Service} gets the data of volume {VolumeNames} at {NewPath} instead of {Path}. Check that the program looks for it there.";
        var replacement = Replacement is { Source: { } source }
            ? $"it mounts {source} there instead"
            : "the file mounts no named volume there";
        return $"{Service} no longer gets the data of volume {VolumeNames} at {Path}: {replacement}. "
            + "The data is not copied, and the volume is kept.";
    }

    public string DescribeEmptyStart(string volume) =>
        $"{Service} would start without its data at {Path}, which is in volume {volume}. "
        + $"To keep the data, mount {Folder ?? $"a volume with `name: \"{Source}\"`"} at that path.";
}
