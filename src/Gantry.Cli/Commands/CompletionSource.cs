using Gantry.Model.Ids;

namespace Gantry.Cli.Commands;

/// <summary>An API list whose items give the names for shell completion.</summary>
/// <param name="List">The path below <c>/v1</c>, for example <c>volumes</c>.</param>
/// <param name="Member">The JSON member that contains the name.</param>
/// <param name="MaxLength">The length to which IDs are shortened.</param>
internal sealed record CompletionSource(string List, string Member = "name", int MaxLength = int.MaxValue)
{
    public static readonly CompletionSource Stacks = new("stacks");
    public static readonly CompletionSource Services = new("services", "fullName");
    public static readonly CompletionSource Tasks = new("tasks");
    public static readonly CompletionSource Nodes = new("nodes");
    public static readonly CompletionSource Deployments = new("deployments", "id", RandomId.ShownLength);

    /// <summary>Context names, read from the local context file, not from the API.</summary>
    public static readonly CompletionSource Contexts = new("contexts");
}
