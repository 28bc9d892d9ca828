using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Services;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/services/{service}/run-once</c>.</summary>
/// <param name="Command">Replaces the service's command; its entrypoint stays. Empty keeps the command.</param>
/// <param name="IsOpen">The command reads the input of the client that attaches, and is stopped if that disconnects. Needs AwaitsClient.</param>
/// <param name="AwaitsClient">The container starts once a client has attached to it, or after 60 s without one.</param>
/// <param name="Slot">The replica whose volumes it mounts, including unnamed ones. Null: the named volumes of the first.</param>
public sealed record OneOffCommandRequest(
    IReadOnlyList<string> Command,
    bool IsOpen = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AwaitsClient = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] int? Slot = null
)
{
    /// <summary>The command gets a terminal, and is stopped if the client disconnects. Needs AwaitsClient.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Tty { get; init; }

    /// <summary>Replaces the entrypoint, and drops the service's command. Null keeps both.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? Entrypoint { get; init; }

    /// <summary>Variables to add or replace.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Environment { get; init; }

    /// <summary>Null keeps the service's user.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? User { get; init; }

    /// <summary>Null keeps the service's working directory.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? WorkingDir { get; init; }

    /// <summary>Returns the container with the program and the settings of this request.</summary>
    public ContainerSpec ApplyTo(ContainerSpec container)
    {
        var variables = new SortedDictionary<string, string>(
            container.Environment.ToDictionary(),
            StringComparer.Ordinal
        );
        foreach (var (name, value) in Environment ?? ReadOnlyDictionary<string, string>.Empty)
            variables[name] = value;
        return container with
        {
            Command =
                Command.Count > 0 ? Command
                : Entrypoint is null ? container.Command
                : null,
            Entrypoint = Entrypoint ?? container.Entrypoint,
            Environment = variables,
            Secrets =
            [
                .. container.Secrets.Where(secret =>
                    !secret.IsVariable || Environment?.ContainsKey(secret.Target) is not true
                ),
            ],
            StdinOpen = IsOpen,
            // A terminal that nobody has asked for would change line ends, and mix errors into the output.
            Tty = Tty,
            User = User ?? container.User,
            WorkingDir = WorkingDir ?? container.WorkingDir,
        };
    }
}
