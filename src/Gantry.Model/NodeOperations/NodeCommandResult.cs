using Gantry.Model.Provisioning;

namespace Gantry.Model.NodeOperations;

/// <summary>What a <see cref="NodeCommand"/> that succeeded returns. Each command says which members it sets.</summary>
public sealed record NodeCommandResult
{
    public static NodeCommandResult Empty { get; } = new();

    public string? Id { get; init; }

    public ResourceCredentials? Credentials { get; init; }

    /// <summary>Of a check: how the node differs from what was provisioned. Null if it does not.</summary>
    public string? Drift { get; init; }

    public byte[]? Content { get; init; }
}
