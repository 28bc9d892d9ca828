namespace Gantry.Testing.EngineKeys;

/// <summary>A service setting and the error expected where it is not supported.</summary>
/// <param name="Said">A part of the message.</param>
internal sealed record RefusedRow(string Keys, string Service, string Written, string Said)
    : KeyRow(Keys, Service, Written)
{
    /// <summary>The API version of the first engine that can do it; null where none can.</summary>
    public string? Until { get; init; }

    /// <summary>The first API version that is known to give this error; null for all.</summary>
    public string? Since { get; init; }

    public bool AppliesTo(Version api) =>
        (Since is null || api >= Version.Parse(Since)) && (Until is null || api < Version.Parse(Until));
}
