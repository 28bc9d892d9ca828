using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Gantry.UnitTests.Architecture;

/// <summary>The rules of the style guide that no analyzer knows. A failing test names the file and the rule.</summary>
public sealed partial class SourceTreeTests
{
    // Folder of Gantry.Manager or Gantry.Orchestration -> the folders of the two that it may use, beside Queries and Usage.
    private static readonly Dictionary<string, string[]> MayUse = new()
    {
        ["Hosting"] =
        [
            "Features",
            "Transport",
            "Changes",
            "Dispatch",
            "Planning",
            "Schedule",
            "Leadership",
            "BlobStorage",
            "NodeCalls",
            "Crypto",
        ],
        ["Features"] =
        [
            "Transport",
            "Changes",
            "Planning",
            "Schedule",
            "Allocate",
            "Dangers",
            "Volumes",
            "Leadership",
            "BlobStorage",
            "NodeCalls",
            "Crypto",
        ],
        ["Transport"] = ["Changes", "Planning", "Crypto"],
        ["Changes"] = ["NodeCalls", "Planning", "Allocate", "Dangers", "Volumes", "Crypto"],
        ["Dispatch"] = ["NodeCalls", "Endpoints", "Volumes", "Leadership", "BlobStorage", "Crypto"],
        ["Leadership"] = ["Planning", "Reconcile"],
        ["BlobStorage"] = [],
        ["NodeCalls"] = [],
        ["Crypto"] = [],
        ["Planning"] = ["Reconcile", "Schedule", "Allocate", "Volumes"],
        ["Reconcile"] = ["Volumes"],
        ["Schedule"] = ["Volumes"],
        ["Endpoints"] = ["Volumes"],
        ["Dangers"] = ["Schedule", "Volumes"],
        ["Allocate"] = [],
        ["Volumes"] = [],
        ["Queries"] = [],
        ["Usage"] = [],
    };

    [Fact]
    public void No_source_file_is_longer_than_800_lines() =>
        AssertNone(SourceFiles().Where(f => File.ReadLines(f).Count() > 800));

    [Fact]
    public void Every_folder_of_the_manager_has_a_rule() =>
        AssertNone(GetManagerFiles().Select(file => file.Folder).Except(MayUse.Keys));

    [Fact]
    public void Every_system_test_is_in_the_folder_of_an_area_or_has_the_tier_of_a_long_run()
    {
        var areas = AreaList().Match(File.ReadAllText(Path.Combine(Root(), "build", "tests.sh"))).Groups[1].Value;
        var project = new DirectoryInfo(Path.Combine(Root(), "tests", "Gantry.SystemTests"));

        AssertNone(
            project
                .EnumerateFiles("*Tests.cs", SearchOption.AllDirectories)
                .Where(file => !areas.Split(' ').Contains(file.Directory!.Name, StringComparer.OrdinalIgnoreCase))
                .Select(file => file.FullName)
                .Where(file => !LongRunTrait().IsMatch(File.ReadAllText(file)))
        );
    }

    [Fact]
    public void A_file_is_named_after_its_first_type() =>
        AssertNone(
            SourceFiles()
                .Where(f =>
                    TopLevelType().Match(File.ReadAllText(f)) is { Success: true } first
                    && first.Groups[1].Value != Path.GetFileName(f).Split('.')[0]
                )
        );

    [Fact]
    public void File_names_are_unique_within_a_project() =>
        AssertNone(
            from project in Directory.EnumerateDirectories(Path.Combine(Root(), "src"))
            from twins in SourceFiles()
                .Where(f => f.StartsWith(project + Path.DirectorySeparatorChar, StringComparison.Ordinal))
                .GroupBy(Path.GetFileName)
            where twins.Count() > 1
            select string.Join(", ", twins)
        );

    [Fact]
    public void Namespaces_of_a_project_have_no_circular_dependencies()
    {
        var files = SourceFiles()
            .Select(File.ReadAllText)
            .Select(text => (Name: Namespace().Match(text).Groups[1].Value, text))
            .Where(f => f.Name.Length > 0)
            .ToList();
        var names = files.Select(f => f.Name).ToHashSet();
        var uses = (
            from file in files
            from Match use in AnyUsing().Matches(file.text)
            where names.Contains(use.Groups[1].Value) && use.Groups[1].Value != file.Name
            select (From: file.Name, To: use.Groups[1].Value)
        ).ToLookup(u => u.From, u => u.To);

        AssertNone(names.Where(name => Reachable(uses, name).Contains(name)));
    }

    [Fact]
    public void The_code_map_names_every_project_or_each_of_its_folders_and_files_that_exist()
    {
        var source = Path.Combine(Root(), "src");
        var rows = CodeMapRow()
            .Matches(File.ReadAllText(Path.Combine(Root(), "docs", "code-map.md")))
            .ToDictionary(m => Path.Combine(source, m.Groups[1].Value), m => m.Groups[2].Value);

        AssertNone(rows.Select(row => Path.Combine(row.Key, row.Value)).Where(file => !File.Exists(file)));
        AssertNone(
            Directory
                .EnumerateDirectories(source)
                .Except(rows.Keys)
                .SelectMany(Directory.EnumerateDirectories)
                .Except(rows.Keys)
        );
    }

    [Fact]
    public void Each_script_in_findings_is_cited_by_a_workaround()
    {
        var code = string.Concat(SourceFiles().Select(File.ReadAllText));

        AssertNone(
            Directory
                .EnumerateFiles(Path.Combine(Root(), "findings"))
                .Where(script => !code.Contains(Path.GetFileName(script), StringComparison.Ordinal))
        );
    }

    [Fact]
    public void No_type_is_called_helper_or_util() =>
        AssertNone(SourceFiles().Where(f => VagueName().IsMatch(Path.GetFileNameWithoutExtension(f))));

    [Fact]
    public void Manager_folders_use_only_the_folders_below_them() =>
        AssertNone(
            from file in GetManagerFiles()
            from Match use in ManagerUsing().Matches(File.ReadAllText(file.Path))
            let target = use.Groups[1].Value
            where
                target is not ("Queries" or "Usage")
                && target != file.Folder
                && !MayUse.GetValueOrDefault(file.Folder, []).Contains(target)
            select $"{file.Path} uses {target}"
        );

    private static IEnumerable<(string Path, string Folder)> GetManagerFiles() =>
        from file in SourceFiles()
        let folders = Path.GetRelativePath(Path.Combine(Root(), "src"), file).Split(Path.DirectorySeparatorChar)
        where folders[0] is "Gantry.Manager" or "Gantry.Orchestration"
        select (file, folders[1]);

    private static HashSet<string> Reachable(ILookup<string, string> uses, string from)
    {
        var seen = new HashSet<string>();
        var next = new Stack<string>(uses[from]);
        while (next.TryPop(out var name))
        {
            if (seen.Add(name))
            {
                foreach (var additional in uses[name])
                    next.Push(additional);
            }
        }

        return seen;
    }

    private static void AssertNone(IEnumerable<string> offenders) => Assert.Equal([], offenders);

    private static IEnumerable<string> SourceFiles() =>
        Directory.EnumerateFiles(Path.Combine(Root(), "src"), "*.cs", SearchOption.AllDirectories);

    internal static string Root() =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(ThisFile())!, "..", "..", ".."));

    private static string ThisFile([CallerFilePath] string path = "") => path;

    [GeneratedRegex(@"^areas=\((.*)\)", RegexOptions.Multiline)]
    private static partial Regex AreaList();

    [GeneratedRegex(@"Tier\.(Stateful|Engines|Faults|Release)\b")]
    private static partial Regex LongRunTrait();

    [GeneratedRegex(
        @"^(?:public |internal )?(?:sealed |static |abstract |readonly |ref |partial )*(?:class|record struct|record|struct|interface|enum) (\w+)",
        RegexOptions.Multiline
    )]
    internal static partial Regex TopLevelType();

    [GeneratedRegex(@"^namespace ([\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Namespace();

    [GeneratedRegex(@"^using (?:static )?(Gantry[\w.]*);", RegexOptions.Multiline)]
    private static partial Regex AnyUsing();

    [GeneratedRegex(@"^\| `([\w./]+)` \|.*\| `([\w./]+)` \|$", RegexOptions.Multiline)]
    private static partial Regex CodeMapRow();

    [GeneratedRegex("(Helpers?|Utils?|Utilities|Common|Misc|Impl)$")]
    private static partial Regex VagueName();

    [GeneratedRegex(@"^using Gantry\.(?:Manager|Orchestration)\.(\w+)", RegexOptions.Multiline)]
    private static partial Regex ManagerUsing();
}
