using System.Text.RegularExpressions;

namespace Gantry.UnitTests.Architecture;

public sealed partial class ReliabilityDocumentTests
{
    [Theory]
    [InlineData("reliability.md")]
    [InlineData("origins.md")]
    public void Every_test_that_a_promise_names_exists(string document)
    {
        var root = SourceTreeTests.Root();
        var files = Directory
            .EnumerateFiles($"{root}/tests", "*Tests.cs", SearchOption.AllDirectories)
            .ToLookup(Path.GetFileNameWithoutExtension);
        var named = TestName().Matches(File.ReadAllText($"{root}/docs/{document}"));

        Assert.NotEmpty(named);
        Assert.All(named, name =>
            Assert.Contains(files[name.Groups[1].Value], file =>
                File.ReadAllText(file).Contains($"{name.Groups[2].Value}(", StringComparison.Ordinal)
            )
        );
    }

    [GeneratedRegex(@"`(\w+Tests)\.?(\w*)`")]
    private static partial Regex TestName();
}
