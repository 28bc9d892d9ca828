using System.Text.Json.Serialization;
using Gantry.Cli.Client;

namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>A stack that was deployed from a project on this machine.</summary>
/// <param name="File">The full path of the project's first compose file.</param>
/// <param name="Project">The name that the files and the folder give the stack.</param>
/// <param name="Stack">The name that it was deployed as.</param>
/// <param name="Address">The first address of the cluster.</param>
/// <param name="Context">The context of the cluster; null if it was given by its address.</param>
internal sealed record RememberedTarget(string File, string Project, string Stack, string Address, string? Context)
{
    /// <summary>Hashes of the warnings of its last deploy.</summary>
    public IReadOnlyList<string>? Warnings { get; init; }

    [JsonIgnore]
    public string Cluster => Context ?? Address;

    /// <summary>The options that select it.</summary>
    public string FormatOptions() => $"{(Context is null ? $"--host {Address}" : $"--context {Context}")} -p {Stack}";

    public bool IsOn(ApiClientConfiguration cluster) =>
        (Context is not null && Context == cluster.ContextName)
        || cluster.Addresses.Concat(cluster.Managers).Any(address => $"{address}" == Address);
}
