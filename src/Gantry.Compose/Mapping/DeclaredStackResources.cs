using Gantry.Compose.Reading;
using Gantry.Model.Configs;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Mapping;

/// <summary>Networks, volumes, secrets and configs that services can refer to while they are mapped.</summary>
/// <param name="Networks">The networks, by key in the file.</param>
/// <param name="Volumes">The volumes, by key in the file.</param>
/// <param name="DeclaredSecrets">The secrets, by key in the file.</param>
/// <param name="DeclaredConfigs">The configs, by key in the file.</param>
internal sealed record DeclaredStackResources(
    string StackName,
    Bundle Bundle,
    IReadOnlyDictionary<string, NetworkSpec> Networks,
    IReadOnlyDictionary<string, VolumeSpec> Volumes,
    IReadOnlyDictionary<string, SecretSpec> DeclaredSecrets,
    IReadOnlyDictionary<string, ConfigSpec> DeclaredConfigs,
    ComposeProblemCollector Log
)
{
    public const string DefaultNetwork = "default";

    /// <summary>
    /// Services whose IPC namespace others use: the engine shares a container's namespace only if it was created as
    /// shareable.
    /// </summary>
    public HashSet<string> IpcHosts { get; } = [];

    /// <summary>A secret for each variable of the encrypted env files.</summary>
    public List<SecretSpec> EnvFileSecrets { get; } = [];

    public string GetFullName(string key) => $"{StackName}_{key}";
}
