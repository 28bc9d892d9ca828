namespace Gantry.Web.Parts;

/// <summary>The words that a user typed into a filter or into the search.</summary>
internal sealed class SearchQuery(string input)
{
    private readonly string[] _words = input.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public bool IsEmpty => _words.Length == 0;

    /// <summary>Whether every word occurs in the item's text or in its kind, ignoring case.</summary>
    public bool Matches(string text, string? kind = null)
    {
        foreach (var word in _words)
        {
            if (
                !text.Contains(word, StringComparison.OrdinalIgnoreCase)
                && kind?.Contains(word, StringComparison.OrdinalIgnoreCase) is not true
            )
                return false;
        }

        return true;
    }
}
