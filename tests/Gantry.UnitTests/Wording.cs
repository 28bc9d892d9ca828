using System.Runtime.CompilerServices;
using Xunit.v3;

namespace Gantry.UnitTests;

/// <summary>
/// Compares the exact text of a message with its line <c>KEY => TEXT</c> in Fixtures/wording.txt, so that the test
/// itself asserts only values. <c>UPDATE=1</c> writes the line. To lose the lines of tests that are gone, empty the
/// file and run all tests with it.
/// </summary>
internal static class Wording
{
    private const int MaxArgumentLength = 50;

    private static readonly Lock Turn = new();

    /// <param name="part">Tells apart the messages of a test that checks several.</param>
    public static void Check(string? actual, string part = "")
    {
        Assert.NotNull(actual);
        var (file, start) = (GoldenFile(), $"{OneLine(GetKey(part))} => ");
        var line = start + OneLine(actual);
        lock (Turn)
        {
            if (Environment.GetEnvironmentVariable("UPDATE") == "1")
                File.WriteAllLines(
                    file,
                    File.ReadAllLines(file).Where(other => !IsOfKey(other)).Append(line).Order(StringComparer.Ordinal)
                );

            var expected = Array.Find(File.ReadAllLines(file), IsOfKey);
            Assert.True(expected is not null, $"{file} lacks this line, UPDATE=1 adds it: {line}");
            Assert.Equal(expected, line);
        }

        bool IsOfKey(string other) => other.StartsWith(start, StringComparison.Ordinal);
    }

    // Does not use the display name, because xunit cuts off the ends of long arguments, where cases differ. Only plain
    // arguments are short and stable.
    private static string GetKey(string part)
    {
        var test = Assert.IsType<IXunitTest>(TestContext.Current.Test, exactMatch: false);
        var arguments = string.Join(
            ", ",
            test.TestMethodArguments.Where(a => a is null or IConvertible).Select(a => GetEnd(a?.ToString() ?? "null"))
        );
        var name = $"{test.TestCase.TestClassSimpleName}.{test.TestCase.TestMethodName}";
        return name + (arguments.Length == 0 ? "" : $"({arguments})") + (part.Length == 0 ? "" : $" {part}");
    }

    private static string GetEnd(string argument) =>
        argument.Length > MaxArgumentLength ? $"…{argument[^MaxArgumentLength..]}" : argument;

    private static string OneLine(string text) =>
        text.Replace("\\", @"\\", StringComparison.Ordinal)
            .Replace("\r", @"\r", StringComparison.Ordinal)
            .Replace("\n", @"\n", StringComparison.Ordinal);

    private static string GoldenFile([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "Fixtures", "wording.txt"));
}
