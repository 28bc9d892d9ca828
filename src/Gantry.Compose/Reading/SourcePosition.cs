namespace Gantry.Compose.Reading;

/// <summary>A position in a file. Line and column count from 1.</summary>
internal readonly record struct SourcePosition(string File, int Line, int Column);
