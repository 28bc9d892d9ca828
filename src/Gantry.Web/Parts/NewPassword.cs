namespace Gantry.Web.Parts;

/// <summary>What was typed into <see cref="NewPasswordFields"/>.</summary>
public sealed class NewPassword
{
    public string Text { get; set; } = "";

    public string Repetition { get; set; } = "";

    public string? Mistake => Text == Repetition ? null : "The two passwords differ.";
}
