using Gantry.Model.Api;
using Gantry.Model.Sources;

namespace Gantry.Manager.Changes;

/// <summary>The commands that the refusals of a change advise. A test parses each of them with the command tree.</summary>
internal static class NextSteps
{
    public static NextStep ListStacks() => new("List stacks with", "gantry stack ls");

    public static NextStep ListServices() => new("List services with", "gantry service ls");

    public static NextStep ListRevisions(string stack) =>
        new("List its revisions with", $"gantry stack history {stack}");

    public static NextStep ListVariables(string stack, bool forPreviews) =>
        new("List the stored ones with", $"gantry env ls -p {stack}{(forPreviews ? " --previews" : "")}");

    public static NextStep StartStack(string stack) => new("Start it with", $"gantry stack start {stack}");

    public static NextStep ShowStatus(string stack) => new("Check it with", $"gantry status {stack}");

    public static NextStep CancelOperation(int id) =>
        new("Wait for that, or cancel it with", $"gantry operation cancel {id}");

    public static NextStep UpdateService() => new("See how to change it with", "gantry service update --help");

    public static NextStep SetServiceVariable(string service) =>
        new("Change its environment with", $"gantry service update {service} --env-add NAME=VALUE");

    public static NextStep FollowRepository(string stack) => new("Begin with", $"gantry deploy {stack} --git URL");

    public static NextStep InspectSource(string stack) =>
        new("Show its settings with", $"gantry source inspect {stack}");

    public static NextStep UpdateSource(string stack) =>
        new("See how to change single settings with", $"gantry source update {stack} --help");

    public static NextStep SyncSource(string stack) => new("Deploy the commit with", $"gantry source sync {stack}");

    public static NextStep ConfirmCommit(string stack, IEnumerable<string> dangers) =>
        new(
            "Confirm this change with",
            $"gantry source sync {stack}{string.Concat(dangers.Select(name => $" --accept {name}"))}"
        );

    public static NextStep DeletePreviews(string stack) =>
        new("Delete them first, with their data", $"gantry source update {stack} --previews ''");

    public static NextStep AllowBuilds(string node) =>
        new(
            "An operator can let a node build with",
            $"gantry node update {node} --label-add {ClusterBuild.NodeLabel}=true"
        );
}
