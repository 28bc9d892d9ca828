using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Web.Client;
using static Gantry.Web.Actions.CommandLine;

namespace Gantry.Web.Actions.Catalog;

/// <summary>The changes of a whole stack.</summary>
public static class StackActions
{
    public static UserAction Start(string stack) =>
        Create(stack, "Start", $"gantry stack start {stack}", StackApi.Start);

    public static UserAction Stop(string stack) => Create(stack, "Stop", $"gantry stack stop {stack}", StackApi.Stop);

    public static UserAction TakeDown(string stack) =>
        Create(stack, "Take down", $"gantry down -p {stack}", StackApi.TakeDown);

    public static UserAction Remove(string stack) =>
        Create(stack, "Remove", $"gantry stack rm {stack}", StackApi.Remove);

    public static UserAction Redeploy(string stack) =>
        Create(stack, "Get newest images", $"gantry stack redeploy {stack}", StackApi.Redeploy) with
        {
            Title = $"Get newest images for {stack}",
        };

    /// <param name="revision">Null for the last one that has succeeded.</param>
    /// <param name="runsJobs">Also runs the revision's <c>pre_deploy</c> commands and other one-time jobs.</param>
    public static UserAction RollBack(string stack, int? revision = null, bool runsJobs = false) =>
        new(
            "Roll back",
            $"Roll back {stack}{(revision is null ? "" : $" to revision {revision}")}{(runsJobs ? " and run its jobs" : "")}",
            $"gantry stack rollback {stack}{Flag($"{revision}", revision is not null)}{Flag("--run-jobs", runsJobs)}",
            () => StackApi.RollBack.Bind(stack).WithQuery("revision", revision).WithQuery("runJobs", runsJobs)
        )
        {
            Stack = stack,
        };

    /// <param name="keepsFiles">Whether the files are those of the stack, and not new ones in their place.</param>
    public static UserAction Deploy(string stack, EditedStackFiles files, bool keepsFiles) =>
        new(
            "Deploy",
            $"Deploy {stack}",
            $"gantry deploy{Option("-f", files.Compose.Select(file => file.Path))} {stack:NAME}",
            () => StackApi.Deploy.Bind(stack, new(files.ToBundle()) { KeepsFiles = keepsFiles })
        )
        {
            Stack = stack,
            AlwaysAsks = true,
        };

    public static UserAction ReleaseImages(string stack, StackFiles files, string from) =>
        new(
            "Release images",
            $"Release the images of {from} to {stack}",
            $"gantry up -p {stack} --images-from {from}",
            () =>
                StackApi.Deploy.Bind(
                    stack,
                    new(new EditedStackFiles(files.Files, files.Named).ToBundle())
                    {
                        KeepsFiles = true,
                        ImagesFrom = from,
                    }
                )
        )
        {
            Stack = stack,
        };

    /// <summary>A change of the compose file. It has no command.</summary>
    /// <param name="source">The repository that the stack follows; null if there is none.</param>
    public static UserAction Edit(string verb, string title, string stack, StackEditRequest edit, SourceItem? source) =>
        new(verb, title, Command: null, () => StackApi.Edit.Bind(stack, edit))
        {
            Stack = stack,
            Repository = source?.Settings.Url,
            AlwaysAsks = true,
        };

    /// <param name="value">Null removes the variable.</param>
    public static UserAction SetVariable(string stack, string name, string? value, bool forPreviews) =>
        value is null
            ? ChangeVariables(
                stack,
                "Remove",
                $"Remove {name}",
                "rm",
                name,
                new(Remove: [name]) { ForPreviews = forPreviews }
            )
            : ChangeVariables(
                stack,
                "Set",
                $"Set {name}",
                "set",
                name,
                new(new Dictionary<string, string> { [name] = value }) { ForPreviews = forPreviews }
            );

    public static UserAction ImportVariables(string stack, string file, bool forPreviews) =>
        ChangeVariables(
            stack,
            "Import",
            "Import variables",
            "import",
            ".env",
            new() { EnvFile = file, ForPreviews = forPreviews }
        );

    public static UserAction Control(Deployment deployment, RolloutAction action) =>
        new(
            action == RolloutAction.Abort ? "Abort and roll back" : $"{action}",
            $"{action} the release of {deployment.Stack}",
            $"gantry deployment {$"{action}".ToLowerInvariant()} {deployment.Id}",
            () => DeploymentApi.Control(action).Bind($"{deployment.Id}")
        )
        {
            Stack = deployment.Stack,
        };

    private static UserAction ChangeVariables(
        string stack,
        string verb,
        string title,
        string subcommand,
        string argument,
        ChangeVariablesRequest change
    ) =>
        new(
            verb,
            title,
            $"gantry env {subcommand} -p {stack}{Flag("--previews", change.ForPreviews)} {argument:NAME}",
            () => StackApi.ChangeVariables.Bind(stack, change)
        )
        {
            Stack = stack,
        };

    private static UserAction Create(
        string stack,
        string verb,
        CommandLine command,
        ApiRoute<StackChangeResponse> route
    ) => new(verb, $"{verb} {stack}", command, () => route.Bind(stack)) { Stack = stack };
}
