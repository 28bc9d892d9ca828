namespace Gantry.SimulatedTests.Faults;

/// <summary>The compose file of a <see cref="StorageRun"/>.</summary>
internal sealed record StorageFile(Storage Storage, string Image, int Version)
{
    /// <summary>The <c>name</c> of a volume that takes the place of <see cref="Storage"/>, as a refusal has advised.</summary>
    public string? AdvisedVolume { get; init; }

    /// <summary>The <c>name</c> of the project, if it has one.</summary>
    public string? Name { get; init; }

    public bool StartsFirst { get; init; }

    /// <summary>Each edit changes a variable, and the spelling of the mount.</summary>
    public int Edits { get; init; }

    public bool HasStandby => AdvisedVolume is null && Storage is Storage.Volume or Storage.OtherVolume;

    public bool HasBackups =>
        AdvisedVolume is not null || Storage is not (Storage.Folder or Storage.OtherFolder or Storage.Bound);

    public bool HasSameFiles(StorageFile other) => GetPlace() == other.GetPlace();

    public override string ToString() =>
        $$"""
            {{(Name is null ? "" : $"name: {Name}")}}
            services:
              db:
                image: '{{Image}}'
                environment: {VERSION: {{Version}}, EDITS: {{Edits}} }
                volumes: [{{FormatMount()}}]
                deploy: {update_config: {order: {{(StartsFirst ? "start-first" : "stop-first")}} } }
                x-gantry:
                  release: {progress_deadline: 1m}
                  {{(HasBackups ? "backup: {schedule: '0 0 1 1 *'}" : "")}}
                  {{(HasStandby ? "standby: {interval: 20s}" : "")}}
            volumes:
              data: {}
              other: {}
              bound: {driver_opts: {type: none, o: bind, device: {{SimulatedDatabase.Folder}} } }
              {{(AdvisedVolume is null ? "" : $"advised: {{name: '{AdvisedVolume}'}}")}}
            """;

    private string GetPlace() => AdvisedVolume ?? $"{(Storage == Storage.Bound ? Storage.Folder : Storage)}";

    private string FormatMount()
    {
        var source = AdvisedVolume is null ? GetSource() : "advised";
        if (Edits % 2 == 0)
            return source is null ? "" : $"'{source}:{SimulatedDatabase.DataPath}'";
        if (source is null)
            return $"'{SimulatedDatabase.DataPath}'";
        return $"'{source}{(source.Contains('/', StringComparison.Ordinal) ? "/" : "")}:{SimulatedDatabase.DataPath}/:rw'";
    }

    private string? GetSource() =>
        Storage switch
        {
            Storage.Volume => "data",
            Storage.OtherVolume => "other",
            Storage.Folder => SimulatedDatabase.Folder,
            Storage.OtherFolder => SimulatedDatabase.OtherFolder,
            Storage.Bound => "bound",
            Storage.Project => "./pg",
            Storage.Unnamed or _ => null,
        };
}
