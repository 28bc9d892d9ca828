using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Stacks;

/// <summary>Refuses <c>gantry deploy db</c> if it was probably meant like <c>docker compose up db</c>.</summary>
internal static class StackNameCheck
{
    /// <exception cref="CliException">A new stack would be named like a service of its project.</exception>
    public static async Task RunAsync(
        CommandContext context,
        ComposeFileOptions source,
        GatheredComposeBundle gathered,
        CancellationToken ct
    )
    {
        if (gathered.Reading is not ComposeReadResult.ValidStack(var stack, _) || !MayHaveService(gathered, stack))
            return;

        // A file that is named with an option may be a pipe, and often shares its folder with other projects.
        var project = source is { Files: [], EnvFiles: [] }
            ? await ReadWholeProjectAsync(context, source, ct) ?? stack
            : stack;
        var services = project.Services.Select(service => service.Name).ToHashSet();
        if (!services.Contains(stack.Name))
            return;

        var deployed = (await context.Api.CallAsync(ServiceApi.List, ct)).Items.ToLookup(
            item => item.Stack,
            item => item.Name
        );
        var isDeployed = deployed.Any(other => other.Contains(stack.Name) && services.IsSupersetOf(other));
        var hasOtherName = services.Count > 1 && !project.Name.Contains(stack.Name, StringComparison.Ordinal);
        if (!deployed.Contains(stack.Name) && (isDeployed || hasOtherName))
            throw CliException.CreateUsageError(
                $"'{stack.Name}' is a service of this project, but the argument is the name of a stack. This would deploy the whole project as a new stack.",
                $"To deploy only this service: gantry deploy --service {stack.Name}. To create a stack of this name: gantry deploy -p {stack.Name}"
            );
    }

    // The profile of the service may not be active.
    private static bool MayHaveService(GatheredComposeBundle gathered, StackSpec stack) =>
        stack.Services.Any(service => service.Name == stack.Name)
        || gathered.Bundle.ComposeFiles.Any(file => file.Content.Contains($"{stack.Name}:", StringComparison.Ordinal));

    /// <returns>The project with its own name and all profiles; null if it is not valid like that.</returns>
    private static async Task<StackSpec?> ReadWholeProjectAsync(
        CommandContext context,
        ComposeFileOptions source,
        CancellationToken ct
    )
    {
        try
        {
            var whole = new LocalProject(
                context.Environment,
                source with
                {
                    StackName = null,
                    Profiles = ["*"],
                    Selection = null,
                }
            );
            return ((await whole.GatherAsync(ct)).Reading as ComposeReadResult.ValidStack)?.Stack;
        }
        catch (CliException)
        {
            // The files of an inactive service need not exist.
            return null;
        }
    }
}
