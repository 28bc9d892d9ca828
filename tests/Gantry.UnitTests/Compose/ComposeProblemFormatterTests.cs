using System.Runtime.CompilerServices;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Testing.Compose;
using Gantry.UnitTests.Testing;

namespace Gantry.UnitTests.Compose;

/// <summary>
/// Each file of Golden holds a compose text, a line of dashes, and the expected message. UPDATE=1 rewrites them.
/// </summary>
public sealed class ComposeProblemFormatterTests
{
    private const string Separator = "----\n";

    public static TheoryData<string> Files =>
        [
            .. Directory
                .EnumerateFiles(Folder(), "*.txt")
                .Select(f => Path.GetFileName(f)!)
                .Order(StringComparer.Ordinal),
        ];

    [Theory]
    [MemberData(nameof(Files))]
    public void A_common_mistake_gets_an_actionable_message(string file)
    {
        var path = Path.Combine(Folder(), file);
        var golden = File.ReadAllText(path);
        var end = golden.IndexOf(Separator, StringComparison.Ordinal);
        var input = end < 0 ? golden : golden[..end];

        var bundle = ComposeText.Bundle(input);
        var reported = ComposeProblemFormatter.Write(ComposeReader.Read("s", bundle).Problems(), bundle);

        GeneratedFile.AssertIsCurrent(path, input + Separator + reported);
    }

    private static string Folder([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "Golden");
}
