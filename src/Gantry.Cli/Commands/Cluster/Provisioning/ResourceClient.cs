using Gantry.Cli.Commands.Cluster.Operations;
using Gantry.Cli.Output;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Provisioning;

namespace Gantry.Cli.Commands.Cluster.Provisioning;

/// <summary>Reads and changes the resources of one kind, and waits for their operations.</summary>
internal sealed class ResourceClient(CommandContext context, ResourceKind kind)
{
    private readonly ResourceKindNames _names = ResourceKindNames.Get(kind);

    public async Task<IReadOnlyList<ResourceItem>> ListAsync(CancellationToken ct) =>
        (await context.Api.CallAsync(ResourceApi.List(kind), ct)).Items;

    /// <summary>Fails if the resource exists.</summary>
    public Task<int> CreateAsync(string name, ResourceSpec spec, CancellationToken ct) =>
        SendAsync(CreatePut(name, spec, context.IsDryRun).Expect(isNew: true), ct);

    /// <summary>Changes the spec as it is stored now. With the same spec, it repairs the resource.</summary>
    public async Task<int> UpdateAsync(string name, Func<ResourceSpec, ResourceSpec> change, CancellationToken ct)
    {
        var current = await context.Api.CallAsync(ResourceApi.Get(kind).Bind(name), ct);
        return await SendAsync(
            CreatePut(name, change(current.Spec), context.IsDryRun).ExpectETag($"{current.Version}"),
            ct
        );
    }

    /// <summary>Creates, changes or repairs the resource.</summary>
    public Task<int> PutAsync(string name, ResourceSpec spec, CancellationToken ct) =>
        SendAsync(CreatePut(name, spec, isDryRun: false), ct);

    /// <summary>Returns the resource as it would be, or throws why the change would be refused.</summary>
    public Task<ResourceItem> PreviewAsync(string name, ResourceSpec spec, CancellationToken ct) =>
        context.Api.CallAsync(CreatePut(name, spec, isDryRun: true), ct);

    /// <param name="isConfirmed">False asks the user first.</param>
    public async Task<int> RemoveAsync(string name, bool deletesData, bool isConfirmed, CancellationToken ct)
    {
        // The review rejects an unknown resource, or one in use, before the confirmation prompt.
        if (context.IsDryRun || !isConfirmed)
            await ChangeEffects.PrintAsync(context, CreateDelete(name, deletesData, isDryRun: true), ct);
        if (context.IsDryRun)
            return ExitCode.Ok;

        return
            isConfirmed || await ConfirmationPrompt.ConfirmAsync(context.Printer, $"Remove {_names.Noun} {name}?", ct)
            ? await SendAsync(CreateDelete(name, deletesData, isDryRun: false), ct)
            : ExitCode.Error;
    }

    private ApiRequest<ResourceItem> CreatePut(string name, ResourceSpec spec, bool isDryRun) =>
        ResourceApi.Put(kind).Bind(name, spec).AsDryRun(isDryRun);

    private ApiRequest<ResourceItem> CreateDelete(string name, bool deletesData, bool isDryRun) =>
        ResourceApi.Remove(kind).Bind(name).WithQuery("deleteData", deletesData).AsDryRun(isDryRun);

    private async Task<int> SendAsync(ApiRequest<ResourceItem> request, CancellationToken ct)
    {
        var item = await context.Api.CallAsync(request, ct);
        var (subject, nodes) = (_names.GetSubject(item.Name), string.Join(", ", item.Spec.Nodes));
        if (context.IsDryRun)
        {
            context.Printer.WriteLine($"{subject} would run on {nodes}.");
            return ExitCode.Ok;
        }

        if (item.Batch is { } batch)
            await new OperationMonitor(context, batch).FollowAsync(ct);
        if (item.Batch is null || !context.Get(context.Common.Detach))
            context.Printer.WriteLine(
                item.State == ResourceItem.Removing ? $"{subject} is removed." : $"{subject} is ready on {nodes}."
            );
        return ExitCode.Ok;
    }
}
