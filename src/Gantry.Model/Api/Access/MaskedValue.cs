namespace Gantry.Model.Api;

/// <summary>What the API returns in place of a value that the caller may not see.</summary>
public static class MaskedValue
{
    /// <summary>No file has this text by chance, so a change that contains it can be refused.</summary>
    public const string Text = "[gantry:hidden]";
}
