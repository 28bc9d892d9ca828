using System.Text.Json;
using Gantry.Model.Api;

namespace Gantry.Web.Client;

/// <summary>The response to an action that the server has accepted.</summary>
/// <param name="Body">Empty if a change of the leader has lost it.</param>
/// <param name="ProgressPaths">Where the work that goes on is reported.</param>
public sealed record ActionResult(byte[] Body, IReadOnlyList<string> ProgressPaths)
{
    /// <summary>Completes when that work has ended: true if it has succeeded.</summary>
    public Task<bool> Succeeds { get; init; } = Task.FromResult(true);

    /// <summary>Returns the page that shows this change of a stack.</summary>
    public string GetPage(string stack) =>
        Read<StackChangeResponse>()?.DeploymentId is { } id ? $"deployments/{id}" : $"stacks/{stack}";

    /// <returns>Null if the response was lost.</returns>
    public T? Read<T>()
        where T : class => Body.Length == 0 ? null : JsonSerializer.Deserialize(Body, ApiJsonContext.Get<T>());
}
