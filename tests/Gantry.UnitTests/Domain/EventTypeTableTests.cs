using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Gantry.Manager.Hosting;
using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Jobs;
using Gantry.Model.Tasks;

namespace Gantry.UnitTests.Domain;

/// <summary>docs/event-types.md lists the types of events, and nothing else.</summary>
public sealed partial class EventTypeTableTests
{
    [Fact]
    public void The_table_lists_exactly_the_event_types_in_the_source()
    {
        var named = typeof(FeatureRegistration)
            .Assembly.GetTypes()
            .Where(type => type.IsClass && type.Name.EndsWith(nameof(EventType), StringComparison.Ordinal))
            .Append(typeof(EventType))
            .SelectMany(type => type.GetFields(BindingFlags.Public | BindingFlags.Static))
            .Select(f => (string)f.GetRawConstantValue()!);
        DeploymentState[] ends = [DeploymentState.Succeeded, DeploymentState.Failed, DeploymentState.Superseded];
        JobRunState[] runEnds = [JobRunState.Succeeded, JobRunState.Failed, JobRunState.Cancelled, JobRunState.Skipped];
        var known = named
            .Concat(ends.Select(EventType.FromFinalState))
            .Concat(runEnds.Select(EventType.FromFinalState))
            .Concat(Enum.GetValues<TaskState>().Where(s => s.IsTerminal()).Select(EventType.FromFinalState))
            .Distinct();

        Assert.Equal(
            known.Order(StringComparer.Ordinal),
            TableRow().Matches(File.ReadAllText(Document())).Select(m => m.Groups[1].Value)
        );
    }

    private static string Document([CallerFilePath] string here = "") =>
        Path.GetFullPath(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "event-types.md"));

    [GeneratedRegex(@"^\| `([a-z_.]+)` \| [^|]{10,} \|$", RegexOptions.Multiline)]
    private static partial Regex TableRow();
}
