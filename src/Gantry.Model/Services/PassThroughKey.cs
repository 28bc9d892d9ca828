using System.Text.Json.Nodes;

namespace Gantry.Model.Services;

/// <summary>A key of a compose service whose value goes to the engine unchanged. A closed set, by the type of the value.</summary>
/// <param name="EngineMember">Its name in the engine's <c>HostConfig</c>.</param>
public abstract record PassThroughKey(string Name, string EngineMember)
{
    /// <summary>If set, <c>service create</c> and <c>service update</c> have an option of the same name with this description.</summary>
    public string? OptionHelp { get; init; }

    /// <returns>Null for zero, false or no text, which leave the engine's default.</returns>
    public abstract JsonNode? ToJson(ContainerSpec container);

    public sealed record Text(
        string Name,
        string EngineMember,
        Func<ContainerSpec, string?> Get,
        Func<ContainerSpec, string?, ContainerSpec> Set
    ) : PassThroughKey(Name, EngineMember)
    {
        public override JsonNode? ToJson(ContainerSpec container) => Get(container);
    }

    public sealed record Flag(
        string Name,
        string EngineMember,
        Func<ContainerSpec, bool?> Get,
        Func<ContainerSpec, bool, ContainerSpec> Set
    ) : PassThroughKey(Name, EngineMember)
    {
        public override JsonNode? ToJson(ContainerSpec container) =>
            Get(container) == true ? JsonValue.Create(true) : null;
    }

    public sealed record Number(
        string Name,
        string EngineMember,
        Func<ContainerSpec, long?> Get,
        Func<ContainerSpec, long, ContainerSpec> Set
    ) : PassThroughKey(Name, EngineMember)
    {
        public int Min { get; init; }
        public int? Max { get; init; }

        /// <summary>Whether a file may give it as a duration too.</summary>
        public bool IsMicroseconds { get; init; }

        public override JsonNode? ToJson(ContainerSpec container) =>
            Get(container) is { } number and not 0 ? JsonValue.Create(number) : null;
    }
}
