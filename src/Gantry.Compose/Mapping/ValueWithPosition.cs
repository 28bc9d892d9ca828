using Gantry.Compose.Reading;

namespace Gantry.Compose.Mapping;

/// <summary>A value with its position in the file.</summary>
internal sealed record ValueWithPosition<T>(T Value, SourcePosition At);
