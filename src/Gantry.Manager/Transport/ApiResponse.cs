using System.Text.Json;
using Gantry.Model.Api;

namespace Gantry.Manager.Transport;

/// <summary>A complete response, kept so that a repeated request gets the same one.</summary>
internal sealed record ApiResponse(int Status, byte[] Body, string ContentType = "application/json")
{
    /// <summary>The value of the header <see cref="ChangeProgress.Header"/>; null for none.</summary>
    public string? Progress { get; init; }

    /// <summary>Creates a response with status 200.</summary>
    public static ApiResponse FromJson<T>(T value) =>
        new(200, JsonSerializer.SerializeToUtf8Bytes(value, ApiJsonContext.Get<T>()));
}
