namespace Gantry.Worker.Docker.Wire;

/// <summary>A request to create a volume.</summary>
internal sealed record CreateVolumeRequest(string Name)
{
    public string? Driver { get; init; }

    public IReadOnlyDictionary<string, string>? DriverOpts { get; init; }

    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}
