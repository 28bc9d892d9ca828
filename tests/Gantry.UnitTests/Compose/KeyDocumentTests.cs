using System.Runtime.CompilerServices;
using Gantry.Compose.Mapping;
using Gantry.UnitTests.Testing;

namespace Gantry.UnitTests.Compose;

/// <summary>docs/compose.md says of every key what it does, or what to do instead. UPDATE=1 writes it.</summary>
public sealed class KeyDocumentTests
{
    // KEY: TEXT
    private static readonly Dictionary<string, string> Texts = File.ReadLines(GetSiblingPath("KeyTexts.txt"))
        .Select(l => l.Split(": ", 2))
        .ToDictionary(l => l[0], l => l[1], StringComparer.Ordinal);

    [Fact]
    public void Exactly_the_known_keys_have_descriptions() =>
        Assert.Equal(
            SupportedComposeKeys
                .Tables.SelectMany(t => t.Keys.Select(k => $"{t.Place}.{k}"))
                .Distinct()
                .Order(StringComparer.Ordinal),
            Texts.Keys.Order(StringComparer.Ordinal)
        );

    [Fact]
    public void Every_refused_key_says_what_to_do_instead() =>
        Assert.Equal(
            [],
            SupportedComposeKeys.Tables.SelectMany(t =>
                t.Refused.Where(k => UnsupportedKeys.FindHint(t.Place, k) is null).Select(k => $"{t.Place}.{k}")
            )
        );

    [Fact]
    public void The_key_reference_document_is_current()
    {
        var document = new KeyDocument(Texts).ToString();
        GeneratedFile.AssertIsCurrent("docs/compose.md", document);
    }

    private static string GetSiblingPath(string name, [CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, name);
}
