namespace Gantry.Compose.Reading;

/// <summary>
/// Stops reading a text because the rest cannot be understood or must not be read. Caught by <see cref="YamlParser"/>.
/// </summary>
internal sealed class InvalidYamlException(SourcePosition position, string code, string message, string? hint = null)
    : Exception(message)
{
    public SourcePosition At { get; } = position;

    public string Code { get; } = code;

    public string? Hint { get; } = hint;
}
