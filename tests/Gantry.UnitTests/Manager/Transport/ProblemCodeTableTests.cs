using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>docs/problem-codes.md lists what the control API answers with, and nothing else.</summary>
public sealed partial class ProblemCodeTableTests
{
    [Fact]
    public void The_table_lists_exactly_the_problem_codes_in_the_source_with_their_statuses()
    {
        var listed = TableRow()
            .Matches(File.ReadAllText(Document()))
            .Select(m => $"{m.Groups[1].Value} {m.Groups[2].Value}");

        Assert.Equal(
            Known().Select(p => $"{p.Status} {p.Code}").Distinct().Order(StringComparer.Ordinal),
            listed.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public void Every_row_says_what_to_do()
    {
        var rows = TableRow().Matches(File.ReadAllText(Document()));

        Assert.All(rows, row =>
            Assert.True(row.Groups[3].Value.Length > 10 && row.Groups[4].Value.Length > 10, row.Value)
        );
    }

    /// <summary>Returns one instance of each problem that the factory can create.</summary>
    internal static IEnumerable<ApiProblem> Known() =>
        from maker in typeof(ApiProblemFactory).GetMethods(BindingFlags.Public | BindingFlags.Static)
        where maker.ReturnType == typeof(ApiProblemException) && maker.Name != nameof(ApiProblemFactory.Create)
        let arguments = maker.GetParameters().Select(CreateArgument)
        select ((ApiProblemException)maker.Invoke(null, [.. arguments])!).Problem;

    private static object CreateArgument(ParameterInfo parameter)
    {
        var type = parameter.ParameterType;
        if (type == typeof(string))
            return "x";
        if (type == typeof(bool))
            return false;
        if (type == typeof(PreconditionFailure))
            return new PreconditionFailure("x");
        return Array.CreateInstance(type.GenericTypeArguments[0], 0);
    }

    private static string Document([CallerFilePath] string here = "") =>
        Path.GetFullPath(
            Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "..", "docs", "problem-codes.md")
        );

    [GeneratedRegex(@"^\| (\d+) \| `([a-z_]+)` \| ([^|]*) \| ([^|]*) \|$", RegexOptions.Multiline)]
    private static partial Regex TableRow();
}
