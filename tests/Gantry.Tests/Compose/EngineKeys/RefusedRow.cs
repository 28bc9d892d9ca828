namespace Gantry.Tests.Compose.EngineKeys;

/// <summary>A service setting and the error expected where it is not supported.</summary>
/// <param name="Said">A part of the message.</param>
internal sealed record RefusedRow(string Keys, string Service, string Written, string Said)
    : KeyRow(Keys, Service, Written)
{
    /// <summary>The API version of the first engine that can do it; null where none can.</summary>
    public string? Until { get; init; }
}
