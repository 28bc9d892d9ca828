using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Ids;

namespace Gantry.Cli.Commands;

/// <summary>An API list whose items give the names for shell completion.</summary>
/// <param name="List">Null for <see cref="Contexts"/>.</param>
/// <param name="Member">The JSON member that contains the name.</param>
/// <param name="MaxLength">The length to which IDs are shortened.</param>
internal sealed record CompletionSource(ApiRequest? List, string Member = "name", int MaxLength = int.MaxValue)
{
    public static readonly CompletionSource Stacks = new(StackApi.List);
    public static readonly CompletionSource Services = new(ServiceApi.List, "fullName");
    public static readonly CompletionSource Tasks = new(TaskApi.List);
    public static readonly CompletionSource Nodes = new(NodeApi.List);
    public static readonly CompletionSource Deployments = new(DeploymentApi.List, "id", RandomId.ShownLength);

    /// <summary>Context names, read from the local context file, not from the API.</summary>
    public static readonly CompletionSource Contexts = new(List: null);
}
