namespace Gantry.Worker.Provisioning;

/// <summary>What node operations may do on this node, and where they keep their files.</summary>
/// <param name="DataDirectory">The worker's own.</param>
internal sealed record ProvisioningSettings(string DataDirectory)
{
    /// <summary>The worker runs no operation. What it has provisioned before keeps running.</summary>
    public bool RefusesOperations { get; init; }

    /// <summary>Null uses the default of <see cref="SharedFolder"/>.</summary>
    public string? SharedDirectory { get; init; }

    public string StateFolder => Path.Combine(DataDirectory, "provisioning");

    /// <summary>
    /// Only folders below this one are exported. Like <see cref="K3sFolder"/>, it is outside the data directory, which
    /// <c>gantry worker uninstall</c> deletes.
    /// </summary>
    public string SharedFolder => SharedDirectory ?? $"{Path.TrimEndingDirectorySeparator(DataDirectory)}-shared";

    public string K3sFolder => $"{Path.TrimEndingDirectorySeparator(DataDirectory)}-k3s";
}
