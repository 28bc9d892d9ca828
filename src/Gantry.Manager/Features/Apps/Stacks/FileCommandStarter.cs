using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Jobs;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Dangers;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Runs a command in a service as the compose files of a request describe it. The request passes the checks of a deploy,
/// but stores no revision and changes no service. Pure. See decision 0076.
/// </summary>
internal static class FileCommandStarter
{
    /// <summary>Reduces the stack of a command to its job, which has no ports and routes. Leaves that of a deploy as it is.</summary>
    public static StackSpec Narrow(StackSpec stack, DeployRequest request)
    {
        if (request is not { Run: { } command, Bundle.Selection.Names: [var name] })
            return stack;
        var spec = stack.Services.Single(service => service.Name == name);
        var job = OneOffCommandOperation.BuildSpec(ToService(stack.Name, spec), name, command with { Slot = null });
        return stack with { Services = [job with { Build = spec.Build, Replicas = spec.Replicas }] };
    }

    /// <summary>Unlike in a deploy, the service of the same name keeps running, and the command can reach it through its volumes.</summary>
    public static StackChangeOutcome.Forbidden? CheckAccess(
        Snapshot state,
        Caller caller,
        StackSpec stack,
        DeployRequest request
    ) =>
        request.Run is not null && state.FindService(stack.Name, stack.Services[0].Name) is { } deployed
            ? caller.CheckPrivilegedUse(StackHostPrivilegeDetector.Detect(state, deployed))
            : null;

    /// <param name="spec">The result of <see cref="Narrow"/>, with its mounts, image and secrets resolved.</param>
    /// <param name="storeDependencies">Stores the logins and the project files of the request.</param>
    public static StackChangeOutcome Start(
        ChangeContext context,
        StackSpec spec,
        PreparedStackDeployment request,
        Action storeDependencies
    )
    {
        var (tx, job) = (context.Tx, spec.Services[0]);
        var before = DeclaredStack.Read(tx.State, spec.Name);
        if (before.IsStopped && tx.State.FindStack(spec.Name) is not { IsRemoved: true })
            return new StackChangeOutcome.Rejected($"Stack '{spec.Name}' is stopped.")
            {
                NextStep = NextSteps.StartStack(spec.Name),
            };
        if (FindProblem(before, job) is { } problem)
            return new StackChangeOutcome.Rejected(problem);
        if (request.IsStrict && request.Warnings.SelectMany(group => group.Messages).ToList() is [_, ..] warnings)
            return new StackChangeOutcome.InvalidCompose(warnings);

        // The volume that a command creates would hide these dangers from the next deploy.
        var after = before.With(spec);
        List<SuspectedDanger> suspects = [.. request.Dangers, .. DangerFinder.FindEmptyStarts(before, after)];

        storeDependencies();
        SecretVersionSelector.Put(context, spec.Name, request.Secrets);
        suspects.AddRange(NewSecretFinder.Find(before, after with { State = tx.State }));
        Grant(context, spec, request.Access);
        foreach (
            var network in spec.Networks.Where(network =>
                tx.State.FindNetwork(network.Name) is not { IsRemoved: false }
            )
        )
            tx.DeriveNetwork(spec.Name, network);
        tx.DeriveVolumes(spec.Name, [.. spec.Volumes.Where(volume => tx.State.FindVolume(volume.Name) is null)]);

        // With the identity of the deployed service, the command gets the very image that it runs.
        var service =
            before.Find(job.Name) is { } deployed && deployed.Container.GetImage() == job.Container.GetImage()
                ? deployed with
                {
                    FileSpec = job,
                    Overrides = ServiceOverrides.None,
                }
                : ToService(spec.Name, job);
        return OneOffCommandOperation
            .StartCommand(context, service, request.Run!, suspects)
            .WithWarnings(request.Warnings);
    }

    private static Service ToService(string stack, ServiceSpec spec) =>
        new(default, stack, spec, ServiceOverrides.None, Revision: 0, default, default);

    private static string? FindProblem(DeclaredStack stack, ServiceSpec job)
    {
        if (stack.State.FindStack(stack.Name) is { IsRemoved: true })
            return $"Stack '{stack.Name}' is being removed. Try again when it is gone.";

        if (job.Container.SidecarOf is { } host && stack.Find(host) is null)
            return $"Service '{job.Name}' runs beside '{host}', which is not deployed. Run it without --no-deps.";

        // The command would either see the old files, or change those of a running service.
        return (
            from mount in job.Container.Mounts
            where mount.IsProjectVolume()
            let current = ProjectVolumeRules.FindCurrent(stack.State, stack.Name, mount.Source)
            where mount.GetDeliveryNumber() > (current?.GetDeliveryNumber() ?? 0)
            from other in stack.Services
            where other.Container.MountsVolume(mount.Source!)
            select $"{mount.ProjectPath} has changed, and {other.FullName} uses the same writable copy of it. Deploy the change first: gantry deploy --service {other.Name}"
        ).FirstOrDefault();
    }

    // Before its first deploy, a stack has revision 0. The limits of the deployed services stay.
    private static void Grant(ChangeContext context, StackSpec spec, AccessLevel access)
    {
        var state = context.Tx.State;
        var stack = state.FindStack(spec.Name)
            ?? new Stack(spec.Name, 0, 0, context.Now, context.Now, context.Actor.Name);
        var limited = StackHostPrivilegeDetector.WithPlain(state, stack, spec, access);
        context.Tx.Put(
            stack with
            {
                GrantedAccess = Union(
                    stack.GrantedAccess,
                    StackHostPrivilegeDetector.GetGrantedPrivileges(state, spec)
                ),
                PlainVolumes = Union(stack.PlainVolumes, limited.PlainVolumes),
                PlainNetworks = Union(stack.PlainNetworks, limited.PlainNetworks),
            }
        );
    }

    private static IReadOnlyList<string>? Union(IReadOnlyList<string>? known, IReadOnlyList<string>? added) =>
        added is null ? known : [.. (known ?? []).Union(added)];
}
