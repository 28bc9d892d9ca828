namespace Gantry.Worker.Docker;

/// <summary>Path and query of a call. Every part is escaped, so a name cannot change the path.</summary>
internal readonly record struct EngineApiPath(string Text)
{
    public static EngineApiPath FromSegments(params ReadOnlySpan<string> segments)
    {
        var text = "";
        foreach (var segment in segments)
            text += "/" + Uri.EscapeDataString(segment);
        return new EngineApiPath(text);
    }

    /// <summary>Adds a query parameter; null omits it.</summary>
    public EngineApiPath With(string key, string? value) =>
        value is null
            ? this
            : new EngineApiPath($"{Text}{(Text.Contains('?') ? '&' : '?')}{key}={Uri.EscapeDataString(value)}");

    public EngineApiPath With(string key, bool value) => value ? With(key, "1") : this;

    public override string ToString() => Text;
}
