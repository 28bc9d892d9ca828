using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Nodes;
using Gantry.Model.Sources;

namespace Gantry.Manager.Changes;

/// <summary>The commands that the refusals of a change advise. A test parses each of them with the command tree.</summary>
internal static class NextSteps
{
    public static NextStep ListStacks() => new("List stacks with", "gantry stack ls");

    public static NextStep ListServices() => new("List services with", "gantry service ls");

    public static NextStep ListRevisions(string stack) =>
        new("List its revisions with", $"gantry stack history {stack}")
        {
            Action = NextAction.ForPage("Show the releases", $"stacks/{stack}?tab=releases"),
        };

    public static NextStep ListVariables(string stack, bool forPreviews) =>
        new("List the stored ones with", $"gantry env ls -p {stack}{(forPreviews ? " --previews" : "")}");

    public static NextStep StartStack(string stack, bool isPreparation = false) =>
        new("Start it with", $"gantry stack start {stack}")
        {
            Action = StackApi.Start.Bind(stack).ToAction($"Start {stack}") with { IsPreparation = isPreparation },
        };

    public static NextStep RollBackStack(string stack) =>
        new("Roll the stack back with", $"gantry stack rollback {stack}")
        {
            Action = StackApi.RollBack.Bind(stack).ToAction($"Roll {stack} back"),
        };

    public static NextStep CorrectFiles(string stack) =>
        new("Correct the files, and deploy them with", $"gantry up -p {stack}")
        {
            Action = NextAction.ForPage("Edit the files", $"deploy/{stack}"),
        };

    public static NextStep ShowLogs(string service) =>
        new("Read its log with", $"gantry logs {service}")
        {
            Action = NextAction.ForPage("Show the log", $"services/{service}?tab=logs"),
        };

    public static NextStep PromoteDeployment(string id) =>
        new("Go on with", $"gantry deployment promote {id}")
        {
            Action = DeploymentApi.Control(RolloutAction.Promote).Bind(id).ToAction("Promote"),
        };

    public static NextStep ResumeDeployment(string id) =>
        new("Go on with", $"gantry deployment resume {id}")
        {
            Action = DeploymentApi.Control(RolloutAction.Resume).Bind(id).ToAction("Resume"),
        };

    public static NextStep ShowStatus(string stack) =>
        new("Check it with", $"gantry status {stack}")
        {
            Action = NextAction.ForPage($"Show {stack}", $"stacks/{stack}"),
        };

    public static NextStep CancelOperation(int id) =>
        new("Wait for that, or cancel it with", $"gantry operation cancel {id}")
        {
            Action = OperationApi.Cancel.Bind($"{id}").ToAction($"Cancel operation {id}"),
        };

    public static NextStep UpdateService() => new("See how to change it with", "gantry service update --help");

    public static NextStep SetServiceVariable(string service) =>
        new("Change its environment with", $"gantry service update {service} --env-add NAME=VALUE");

    public static NextStep FollowRepository(string stack) => new("Begin with", $"gantry deploy {stack} --git URL");

    public static NextStep InspectSource(string stack) =>
        new("Show its settings with", $"gantry source inspect {stack}") { Action = ShowSettings(stack) };

    public static NextStep UpdateSource(string stack) =>
        new("See how to change single settings with", $"gantry source update {stack} --help")
        {
            Action = ShowSettings(stack),
        };

    public static NextStep SyncSource(string stack) =>
        new("Deploy the commit with", $"gantry source sync {stack}")
        {
            Action = SourceApi.Sync.Bind(stack).ToAction("Deploy the newest commit"),
        };

    public static NextStep ConfirmCommit(string stack, IEnumerable<string> dangers) =>
        new(
            "Confirm this change with",
            $"gantry source sync {stack}{string.Concat(dangers.Select(name => $" --accept {name}"))}"
        );

    public static NextStep DeletePreviews(string stack) =>
        new("Delete them first, with their data", $"gantry source update {stack} --previews ''")
        {
            Action = SourceApi
                .Update.Bind(stack, new UpdateSourceRequest { Previews = "" })
                .ToAction("Turn previews off") with
            {
                IsPreparation = true,
            },
        };

    /// <param name="node">Null if there are several to choose from.</param>
    public static NextStep AllowBuilds(string? node)
    {
        var label = new NodeUpdateRequest(
            LabelAdd: new Dictionary<string, string> { [ClusterBuild.NodeLabel] = "true" }
        );
        return new(
            "An operator can let a node build with",
            $"gantry node update {node ?? "NODE"} --label-add {ClusterBuild.NodeLabel}=true"
        )
        {
            Action = node is null
                ? null
                : NodeApi.Update.Bind(node, label).ToAction($"Let {node} build") with
                {
                    IsPreparation = true,
                },
        };
    }

    public static NextStep ForceDrain(string node, bool hasVolumes) =>
        new(
            hasVolumes ? "Move the volumes with --move-volumes, or stop these services with" : "Accept that with",
            $"gantry node drain {node} --force"
        )
        {
            Action = NodeApi
                .Update.Bind(node, new NodeUpdateRequest(NodeAvailability.Drain) { Force = true })
                .ToAction("Drain and stop services"),
        };

    public static NextStep ForceReboot(string node) =>
        new("Accept that with", $"gantry node reboot {node} --force")
        {
            Action = NodeApi.Reboot.Bind(node, new RebootRequest(Force: true)).ToAction("Reboot and stop services"),
        };

    /// <param name="fix">What to do instead, as the beginning of a sentence.</param>
    public static NextStep ForceNodeRemoval(string node, string fix) =>
        new($"{fix}, or give the data up with", $"gantry node rm {node} --force")
        {
            Action = NodeApi.Remove.Bind(node).WithQuery("force", true).ToAction("Remove and give the data up"),
        };

    public static NextStep DrainNode(string node) =>
        new("Drain it with", $"gantry node drain {node}")
        {
            Action = NodeApi.Update.Bind(node, new NodeUpdateRequest(NodeAvailability.Drain)).ToAction($"Drain {node}"),
        };

    public static NextStep DemoteNode(string node) =>
        new("Demote it with", $"gantry node demote {node}")
        {
            Action = ClusterApi.Demote.Bind(new ManagerSelection([node])).ToAction($"Demote {node}"),
        };

    private static NextAction ShowSettings(string stack) =>
        NextAction.ForPage("Show the settings", $"stacks/{stack}?tab=settings");
}
