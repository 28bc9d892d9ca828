using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Apps.Deployments;
using Gantry.Cli.Commands.Apps.Services.Flags;
using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Compose;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Apps.Services;

/// <summary><c>gantry service update</c>: overrides settings of a service until the next deploy, or changes a generated stack.</summary>
internal static class ServiceUpdateCommand
{
    public static Command Create(SharedArguments shared)
    {
        var deployer = new ServiceFileDeployer(isSharedVolume =>
            [
                SettingFlags.Create("--args", "COMMAND", "command", "Replace the CMD of the image"),
                .. CollectionFlags.ListForUpdate(isSharedVolume),
            ]
        );
        var command = new Command(
            "update",
            "Change a service. One from a compose file accepts only --image, --replicas, --env-add, --env-rm and --force, and the next deploy resets these"
        );
        var service = command.Declare(shared.CreateServiceArgument());
        var image = command.AddText("--image", "IMAGE", "Image to run");
        var replicas = command.AddNumber("--replicas", "N", "Number of replicas");
        var envAdd = command.AddTexts(
            "--env-add",
            "NAME=VALUE",
            "Set an environment variable. With only NAME, the value is taken from this shell"
        );
        var envRemove = command.AddTexts("--env-rm", "NAME", "Remove an environment variable");
        var force = command.AddFlag("--force", "Replace the containers even if nothing changed");
        var withAuth = command.AddFlag(
            "--with-registry-auth",
            "Send this machine's registry login for the image to the cluster. With --image, it is always sent"
        );
        var rollback = command.AddFlag("--rollback", "Undo the last update, like 'gantry service rollback'");
        return command
            .With([
                .. deployer.Flags.Options,
                deployer.NoResolveImage,
                deployer.AllowEmptyVolumes,
                shared.Common.Accept,
            ])
            .WithChangeOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var name = context.Get(service);
                var request = new ServiceUpdateRequest(
                    context.Get(image),
                    context.Get(replicas),
                    ParseEnvironment(context, context.GetAll(envAdd)),
                    context.GetAll(envRemove) is { Count: > 0 } removed
                        ? [.. removed.Select(text => text.Split('=')[0])]
                        : null,
                    context.Get(force)
                );
                if (request.Replicas < 0)
                    throw CliException.CreateUsageError($"--replicas {request.Replicas}: must be 0 or more.");
                if (context.Get(rollback))
                    return
                        request == new ServiceUpdateRequest()
                        && deployer.Flags.FindGiven(context) is null
                        && !context.Get(withAuth)
                        ? await new ChangeSubmitter(context).RunAsync(ServiceApi.RollBack.Bind(name), ct)
                        : throw CliException.CreateUsageError("--rollback cannot be combined with other changes.");
                if (deployer.Flags.FindGiven(context) is not { } flag)
                    return await OverrideAsync(context, name, request, context.Get(withAuth), ct);
                var (file, current) = await ReadFileAsync(context, name, flag, ct);
                Apply(request, file);
                var hasNewImage = request.Image is not null || context.Get(withAuth);
                var exitCode = await deployer.RunAsync(context, file, current, hasNewImage, ct);
                return request.Force && exitCode == ExitCode.Ok
                    ? await OverrideAsync(context, name, new ServiceUpdateRequest(Force: true), sendsLogin: false, ct)
                    : exitCode;
            });
    }

    private static async Task<int> OverrideAsync(
        CommandContext context,
        string service,
        ServiceUpdateRequest request,
        bool sendsLogin,
        CancellationToken ct
    )
    {
        if (request == new ServiceUpdateRequest() && !sendsLogin)
            throw CliException.CreateUsageError("No changes given.", "See 'gantry service update --help'.");
        new ChangeSubmitter(context).CheckOptions();
        request = request with
        {
            RegistryLogins = await ReadLoginsAsync(context, service, request.Image, sendsLogin, ct),
        };
        return await new ChangeSubmitter(context).RunAsync(ServiceApi.Update.Bind(service, request), ct);
    }

    // The file describes the service as it runs, so a change that was rolled back does not return with the next one.
    private static async Task<(SingleServiceFile File, StackConfig Current)> ReadFileAsync(
        CommandContext context,
        string name,
        string flag,
        CancellationToken ct
    )
    {
        var service = await context.Api.CallAsync(ServiceApi.Get.Bind(name), ct);
        var current = await context.Api.CallAsync(
            StackApi.GetConfig.Bind(service.Stack).WithQuery("format", "json"),
            ct
        );
        return current.Origin.IsGenerated
            ? (SingleServiceFile.Parse(current.Text), current)
            : throw CliException.CreateUsageError(
                $"{flag} cannot change {name}, because it comes from the compose file of stack {service.Stack}.",
                "Edit that file, and run 'gantry deploy'."
            );
    }

    private static void Apply(ServiceUpdateRequest request, SingleServiceFile file)
    {
        if (request.Image is { } image)
            file.Set("image", SingleServiceFile.Quote(image));
        if (request.Replicas is { } replicas)
            file.Set("deploy.replicas", replicas);
        foreach (var name in request.EnvRemove ?? [])
        {
            if (!file.GetMap("environment").Remove(name))
                throw CliException.CreateUsageError($"--env-rm {name}: {CollectionFlags.NoSuchEntry}");
        }

        foreach (var (name, value) in request.EnvAdd ?? new Dictionary<string, string>())
            file.GetMap("environment")[name] = SingleServiceFile.Quote(value);
    }

    /// <returns>Null if there are no logins to send.</returns>
    private static async Task<IReadOnlyList<RegistryLogin>?> ReadLoginsAsync(
        CommandContext context,
        string service,
        string? image,
        bool isRequested,
        CancellationToken ct
    )
    {
        if (image is null && !isRequested)
            return null;
        image ??= (await context.Api.CallAsync(ServiceApi.Get.Bind(service), ct)).Image;
        var host = ImageReferenceParser.GetRegistryHost(image);
        var logins = await new DockerLoginReader(context.Environment).ReadLoginsAsync([host], ct);
        if (logins.Count > 0)
            return logins;
        if (isRequested)
            context.Printer.WriteWarning(
                $"Docker has no login for {host} on this machine, so no login was sent. Log in with docker login {host}, or for the whole cluster with gantry registry login {host}."
            );
        return null;
    }

    private static Dictionary<string, string>? ParseEnvironment(CommandContext context, IReadOnlyList<string> pairs)
    {
        if (pairs.Count == 0)
            return null;
        var environment = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in pairs.Select(p => EnvironmentOptionParser.Parse(context, "--env-add", p)))
            environment[name] = value;
        return environment;
    }
}
