using System.Runtime.CompilerServices;
using Gantry.Compose;
using Gantry.Compose.Reading;
using Gantry.Testing.Compose;
using Gantry.UnitTests.Testing;

namespace Gantry.UnitTests.Compose;

/// <summary>
/// Tests features that the corpus does not cover. Each file has a compose text, a line of dashes, and the output or
/// error of <c>stack config</c>.
/// </summary>
public sealed class HandMadeFileTests
{
    // Longer than three dashes, which would start another YAML document.
    private const string Separator = "\n----------\n";

    public static TheoryData<string> Files =>
        [
            .. Directory
                .EnumerateFiles(Folder(), "*.txt")
                .Select(f => Path.GetFileName(f)!)
                .Order(StringComparer.Ordinal),
        ];

    [Theory]
    [MemberData(nameof(Files))]
    public void Handwritten_files_are_parsed_according_to_the_specification(string file)
    {
        var path = Path.Combine(Folder(), file);
        var input = File.ReadAllText(path).Split(Separator)[0].TrimEnd('\n');
        var bundle = ComposeText.Bundle(input);

        var reported = ComposeReader.Read(null, bundle) is ComposeReadResult.ValidStack accepted
            ? ComposeProblemFormatter.Write(accepted.Warnings, bundle)
                + ComposeFileWriter.Write(accepted.Stack, ComposeOutputFormat.Yaml)
            : ComposeProblemFormatter.Write(ComposeReader.Read(null, bundle).Problems(), bundle);

        GeneratedFile.AssertIsCurrent(path, input + Separator + reported);
    }

    private static string Folder([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "HandMade");
}
