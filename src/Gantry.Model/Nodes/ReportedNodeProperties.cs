using System.Collections.ObjectModel;

namespace Gantry.Model.Nodes;

/// <summary>A node's properties, as reported by its worker.</summary>
/// <param name="Os">As reported by the engine, for example <c>linux</c>.</param>
/// <param name="Architecture">As named in images, for example <c>amd64</c>.</param>
public sealed record ReportedNodeProperties(
    string Os,
    string Architecture,
    string EngineVersion,
    string EngineApiVersion,
    int Cpus,
    long MemoryBytes,
    long DiskBytes
)
{
    public static readonly ReportedNodeProperties Unknown = new("", "", "", "", 0, 0, 0);

    public IReadOnlyDictionary<string, string> EngineLabels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>The kernel's release name, for example <c>6.1.0-18-amd64</c>.</summary>
    public string Kernel
    {
        get;
        init => field = value ?? "";
    } = "";

    /// <summary>Addresses of the machine's own interfaces, without loopback and those created by engines.</summary>
    public IReadOnlyList<string> Addresses
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// Amounts of the generic resources that the engine's operator configured (<c>node-generic-resources</c>).
    /// </summary>
    public GenericResourceDictionary GenericResources
    {
        get;
        init => field = value ?? GenericResourceDictionary.None;
    } = GenericResourceDictionary.None;

    /// <summary>Number of NVIDIA GPUs; null when it is unknown, and then they are not counted.</summary>
    public int? Gpus { get; init; }
}
