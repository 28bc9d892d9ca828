using System.Text.Json;
using Gantry.Model.NodeOperations;

namespace Gantry.Wire;

/// <summary>
/// One frame from a worker that runs a <see cref="NodeCommand"/>. It sends output and progress, then a result or a problem.
/// An empty result accepts a <see cref="StreamCommand"/>.
/// </summary>
public sealed record NodeCommandResponse
{
    public string? Output { get; init; }

    public TransferProgress? Progress { get; init; }

    public JsonElement? Result { get; init; }

    public string? Problem { get; init; }

    /// <inheritdoc cref="NodeOperationException.IsTransient"/>
    public bool IsTransient { get; init; }

    /// <inheritdoc cref="NodeOperationException.IsRefused"/>
    public bool IsRefused { get; init; }

    public static NodeCommandResponse FromResult<T>(T result) =>
        new() { Result = JsonSerializer.SerializeToElement(result, JsonWithoutDefaults.GetTypeInfo<T>()) };

    /// <exception cref="JsonException">The result is of another type.</exception>
    public T ReadResult<T>() =>
        Result is { } result ? result.Deserialize(JsonWithoutDefaults.GetTypeInfo<T>())! : default!;

    public Task WriteAsync(Stream stream, CancellationToken ct) =>
        stream.WriteFrameAsync(JsonWithoutDefaults.WriteBytes(this), ct);
}
