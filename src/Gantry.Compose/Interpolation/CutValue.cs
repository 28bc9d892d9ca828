namespace Gantry.Compose.Interpolation;

/// <summary>A value of an env file that has lost a part, because it refers to a variable that is not set.</summary>
/// <param name="Missing">That variable. It is not for messages: in <c>Xy$z12</c>, it is a part of a password.</param>
public sealed record CutValue(string Name, string Missing, string File, int Line)
{
    /// <summary>Says what has happened and how to avoid it, without any part of the value.</summary>
    public string Describe() =>
        $"The value of {Name} in {File} loses a part, because a $ in it refers to a variable that is not set there. For a literal $, put the value in single quotes.";
}
