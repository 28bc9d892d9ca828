using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Projects;
using Gantry.Cli.Commands.Apps.Stacks;
using Gantry.Cli.Output;
using Gantry.Cli.Output.Progress;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Compose.Projects;
using Gantry.Model.Api;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;

namespace Gantry.Cli.Commands.Apps.Jobs;

/// <summary>Starts a command in a service of the local compose files, after the dependencies that are not deployed yet.</summary>
internal sealed class FileCommandSubmitter(
    CommandContext context,
    StackFileOptions files,
    string name,
    BuildMode builds
)
{
    /// <param name="isRequired">Whether the user has asked for the files with an option.</param>
    /// <returns>Null if the name stands for a deployed service.</returns>
    public async Task<Project?> FindProjectAsync(bool isRequired, CancellationToken ct)
    {
        var deployed = (await context.Api.CallAsync(ServiceApi.List, ct)).Items;
        var isFullName = deployed.Any(item =>
            $"{name}.".StartsWith($"{item.Stack}_{item.Name}.", StringComparison.Ordinal)
        );
        if (!isRequired && isFullName)
            return null;

        var target = await new ProjectLocator(context, isChange: true).FindAsync(stack: null, ct);
        var builder = new DeployRequestBuilder(context, files, stack: null, prune: true, strict: false, builds: builds)
        {
            Target = target,
            Selection = new([name], context.Get(files.NoDependencies)),
        };
        if (await GatherAsync(builder, isRequired, ct) is not { } gathered)
            return null;
        if (gathered.Reading is ComposeReadResult.ValidationFailure failure)
            return !isRequired && failure.Problems.Any(problem => problem.Code == ServiceSelection.UnknownNameCode)
                ? null
                : throw ComposeProblemReporter.ToException(failure, gathered.Bundle);

        var stack = ((ComposeReadResult.ValidStack)gathered.Reading).Stack;
        var byStack = deployed.ToLookup(item => item.Stack, item => item.Name);
        if (!context.IsGiven(files.ProjectName) && target?.Remembered is null && !byStack.Contains(stack.Name))
            ThrowIfDeployedElsewhere(stack, gathered.Bundle, byStack);
        return new Project(
            builder,
            gathered,
            stack,
            stack.Services.Single(spec => spec.Name == name),
            [.. byStack[stack.Name]]
        );
    }

    public async Task<JobRun> SubmitAsync(Project project, OneOffCommandRequest command, CancellationToken ct)
    {
        var builder = project.Builder;
        var gathered = await builder.BuildAsync(
            project.Gathered,
            skipped: [.. project.Deployed.Except([name])],
            isDryRun: false,
            ct
        );
        var (stack, request) = await builder.CompleteAsync(gathered, isDryRun: false, ct);
        var missing = project
            .Stack.Services.Where(spec => !PreDeployJob.Matches(spec))
            .Select(spec => spec.Name)
            .Except([name, .. project.Deployed])
            .ToList();
        if (missing.Count > 0 && !context.Get(files.NoDependencies))
        {
            context.Printer.WriteNote($"Deploying what {name} depends on: {string.Join(", ", missing)}");
            var deploy = await SendAsync(
                builder,
                stack,
                Select(request, new([name], Except: [name, .. project.Deployed])),
                ct
            );
            if (deploy.DeploymentId is { } id)
                await new ChangeSubmitter(context) { View = new SilentProgress() }.FollowAsync(id, stack, ct);
            foreach (var job in OneTimeJobs.FindAwaited([project.Service]).Intersect(missing))
                await WaitForCompletionAsync($"{stack}_{job}", ct);
        }

        return (
            await SendAsync(
                builder,
                stack,
                Select(request, new([name], NoDependencies: true)) with
                {
                    Run = command,
                },
                ct
            )
        ).Run!;
    }

    private static DeployRequest Select(DeployRequest request, ServiceSelection selection) =>
        request with
        {
            Bundle = request.Bundle with { Selection = selection },
        };

    /// <returns>Null if there is no project here.</returns>
    private async Task<GatheredComposeBundle?> GatherAsync(
        DeployRequestBuilder builder,
        bool isRequired,
        CancellationToken ct
    )
    {
        try
        {
            return await builder.ReadAsync(ct);
        }
        catch (CliException ex)
            when (!isRequired
                && ex.ExitCode == ExitCode.Usage
                && !DefaultComposeFileNames.Exists(context.Environment.WorkingDirectory)
            )
        {
            return null;
        }
    }

    // After 'gantry deploy shop' in a folder of another name, a migration would run against a second, empty database.
    private void ThrowIfDeployedElsewhere(StackSpec stack, Bundle bundle, ILookup<string, string> deployed)
    {
        var declared = stack.Services.Select(spec => spec.Name).Concat(stack.OmittedServices ?? []).ToList();
        bool IsDeclared(string service) =>
            declared.Exists(own =>
                service == own
                || service == PreDeployJob.GetName(own)
                || service.StartsWith($"{own}-run-", StringComparison.Ordinal)
            );

        if (deployed.FirstOrDefault(other => other.All(IsDeclared)) is { Key: var similar })
            throw CliException.CreateUsageError(
                $"The project in {bundle.ProjectDirectory} is not deployed as stack '{stack.Name}', but stack '{similar}' has its services.",
                $"Choose the stack: gantry run -p {similar} {name}, or gantry run -p {stack.Name} {name}"
            );
    }

    private async Task<StackChangeResponse> SendAsync(
        DeployRequestBuilder builder,
        string stack,
        DeployRequest request,
        CancellationToken ct
    )
    {
        var call = context.WithAnswers(StackApi.Deploy.Bind(stack, request));
        if (request.Sources is not null)
            await ChunkUploader.RunAsync(
                context,
                (await context.Api.CallAsync(call.AsDryRun(), ct)).Plan,
                builder.ReadChunk,
                ct
            );
        var response = await context.Api.CallAsync(call.WithHeader("Prefer", "return=minimal"), ct);
        new ChangeSubmitter(context).PrintWarnings(response.WarningGroups ?? []);
        return response;
    }

    // A deployment succeeds once such a service runs.
    private async Task WaitForCompletionAsync(string service, CancellationToken ct)
    {
        await foreach (var update in context.Api.WatchAsync(TaskApi.List.WithQuery("service", service), ct))
        {
            if (update.Items.All(task => task.Observed.State == TaskState.Complete))
                return;
            if (update.Items.Any(task => task.Observed is { State: TaskState.Failed } or { LocalRestarts: not null }))
                break;
        }

        throw new CliException(
            ExitCode.DeploymentFailed,
            $"{name} depends on {service}, which has not completed.",
            $"See why with: gantry explain {service}"
        );
    }

    /// <param name="Stack">The service and its dependencies.</param>
    /// <param name="Deployed">The names of the services that the stack has in the cluster.</param>
    internal sealed record Project(
        DeployRequestBuilder Builder,
        GatheredComposeBundle Gathered,
        StackSpec Stack,
        ServiceSpec Service,
        IReadOnlyList<string> Deployed
    );
}
