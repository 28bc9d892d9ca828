using System.CommandLine;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Output;

namespace Gantry.Commands;

/// <summary><c>gantry service …</c></summary>
internal static class ServiceCommands
{
    public static Command Create(SharedArguments parts) => new Command("service", "Manage services").With(
        CreateLs(parts),
        CreateInspect(parts),
        TaskListCommands.CreateServicePs(parts),
        LogsCommand.Create(parts, isOfTask: false),
        CreateScale(parts),
        ServiceUpdateCommand.Create(parts),
        CreateReplacement(parts, "restart", "Restart one or more services by replacing their tasks, one at a time unless update_config.parallelism is set"),
        CreateReplacement(parts, "rollback", "Roll one or more services back to the last version that worked. The next deploy uses the compose file again"),
        CreateRm(parts));

    public static ListCommandDefinition<ServiceItem> Listing() =>
        new(ServiceTableDefinition.Create(), ApiJsonContext.Default.ListResponseServiceItem, ApiJsonContext.Default.WatchEventServiceItem);

    private static Command CreateLs(SharedArguments parts)
    {
        var stack = parts.OfStack("Only show services of this stack");
        return SharedArguments.List("List services").With(stack).Shows(parts, canWatch: true).Does(parts, (session, ct) => session.ListAsync(
            ApiPathBuilder.With(ApiPathBuilder.Of("services"), ("stack", session.Get(stack))),
            Listing,
            ct));
    }

    private static Command CreateInspect(SharedArguments parts)
    {
        var services = SharedArguments.Several(parts.Service());
        return new Command("inspect", "Show details of one or more services").With(services).Inspects(parts)
            .Does(parts, (session, ct) => session.InspectAsync(
                "services", session.Get(services), Listing, ApiJsonContext.Default.ServiceItem, ct));
    }

    private static Command CreateScale(SharedArguments parts)
    {
        var targets = parts.ServiceReplicas("Service and its new number of replicas, for example shop_web=3");
        return new Command("scale", "Set the number of replicas of one or more services. The next deploy resets it to the value in the compose file").With(targets).Changes(parts)
            .Does(parts, (session, ct) =>
            {
                // Parse all before the first change. If a service is given twice, the last value counts.
                var replicas = new Dictionary<string, int>(StringComparer.Ordinal);
                foreach (var (service, count) in session.Get(targets).Select(ParseScale))
                    replicas[service] = count;
                return PerObjectCommandRunner.DoAsync(session, [.. replicas.Keys], service => new ChangeSubmitter(session).RunAsync(
                    dryRun => ApiRequest.Post(
                        ApiPathBuilder.With(ApiPathBuilder.Of("services", service, "scale"), ("dryRun", dryRun)),
                        new ScaleRequest(replicas[service]),
                        ApiJsonContext.Default.ScaleRequest),
                    ct), ct);
            });
    }

    private static (string Service, int Replicas) ParseScale(string text)
    {
        var equals = text.LastIndexOf('=');
        return equals > 0 && int.TryParse(text.AsSpan(equals + 1), out var replicas) && replicas >= 0
            ? (text[..equals], replicas)
            : throw CliException.Usage($"Invalid argument '{text}': expected SERVICE=REPLICAS.", "For example: gantry service scale shop_web=3");
    }

    private static Command CreateReplacement(SharedArguments parts, string verb, string description)
    {
        var services = SharedArguments.Several(parts.Service());
        return new Command(verb, description).With(services).Changes(parts)
            .Does(parts, (session, ct) => PerObjectCommandRunner.DoAsync(session, session.Get(services), service => new ChangeSubmitter(session).RunAsync(
                dryRun => ApiRequest.Post(ApiPathBuilder.With(ApiPathBuilder.Of("services", service, verb), ("dryRun", dryRun))), ct), ct));
    }

    private static Command CreateRm(SharedArguments parts)
    {
        var services = SharedArguments.Several(parts.Service());
        var command = new Command("rm", "Remove one or more services. The next deploy creates them again if they are still in the compose file").With(services, parts.Common.Yes).Changes(parts);
        command.Aliases.Add("remove");
        return command.Does(parts, async (session, ct) =>
        {
            var names = session.Get(services);
            var needsAnswer = !session.IsDryRun && !session.Get(session.Common.Yes);
            if (needsAnswer && !await ConfirmationPrompt.OfAsync(session, preview: null, $"Remove {string.Join(", ", names)}?", ct))
                return ExitCode.Error;
            return await PerObjectCommandRunner.DoAsync(session, names, service => new ChangeSubmitter(session).RunAsync(
                dryRun => ApiRequest.Delete(ApiPathBuilder.With(ApiPathBuilder.Of("services", service), ("dryRun", dryRun))), ct), ct);
        });
    }
}

internal static class ServiceTableDefinition
{
    public static TableDefinition<ServiceItem> Create() => new(
        ApiJsonContext.Default.ServiceItem,
        service => service.Id.ToString(),
        service => service.FullName,
        [
            new("ID", (service, cell) => cell.Id(service.Id.ToString())),
            new("NAME", (service, _) => service.FullName),
            new("MODE", (service, _) => ModeOf(service)),
            new("REPLICAS", (service, _) => $"{service.InService}/{service.Wanted}"),
            new("IMAGE", (service, _) => service.Image),
            new("PORTS", (service, _) => string.Join(", ", service.Ports)),
            new("STATE", StateText),
            new("REVISION", (service, _) => $"{service.Revision}", IsWide: true),
            new("OVERRIDES", (service, _) => string.Join("; ", service.Overrides), IsWide: true),
            new("UPDATED", (service, cell) => AgeFormatter.Ago(cell.Now, service.UpdatedAt), IsWide: true),
        ],
        new Dictionary<string, FilterKeyDefinition<ServiceItem>>
        {
            ["id"] = new(service => [service.Id.ToString()], FilterMatchMode.Beginning),
            ["name"] = new(service => [service.FullName, service.Name], FilterMatchMode.Part),
            ["stack"] = new(service => [service.Stack]),
            ["mode"] = new(service => [ModeOf(service)]),
            ["state"] = new(service => [service.State]),
            ["image"] = new(service => [service.Image, ImageReferenceParser.NameOf(service.Image)]),
            ["label"] = new(service => LabelFormatter.Filtered(service.Spec.Labels)),
        });

    private static string ModeOf(ServiceItem service) => (service.Mode.IsGlobal ? "global" : "replicated") + (service.Mode.IsJob ? " job" : "");

    private static string StateText(ServiceItem service, TableCellContext<ServiceItem> cell)
    {
        var overridden = service.Overrides.Count > 0 ? " (overridden)" : "";
        return service.Blocked is { } blocked
            ? $"{service.State}{overridden}: {cell.Cut(blocked, 60)}"
            : service.State + overridden;
    }
}

/// <summary><c>gantry service update</c>: changes settings of a service until the next deploy.</summary>
internal static class ServiceUpdateCommand
{
    public static Command Create(SharedArguments parts)
    {
        var service = parts.Service();
        var image = new Option<string?>("--image") { Description = "Image to run", HelpName = "IMAGE" };
        var replicas = new Option<int?>("--replicas") { Description = "Number of replicas", HelpName = "N" };
        var envAdd = new Option<string[]>("--env-add") { Description = "Set an environment variable. With only NAME, the value is taken from this shell", HelpName = "NAME=VALUE" };
        var envRemove = new Option<string[]>("--env-rm") { Description = "Remove an environment variable", HelpName = "NAME" };
        var force = new Option<bool>("--force") { Description = "Replace the containers even if nothing changed" };
        var withAuth = new Option<bool>("--with-registry-auth")
        {
            Description = "Send this machine's registry login for the image to the cluster. With --image, it is always sent",
        };
        return new Command("update", "Change the image, environment or number of replicas of a service. The next deploy resets them to the values in the compose file")
            .With(service, image, replicas, envAdd, envRemove, force, withAuth).Changes(parts)
            .Does(parts, async (session, ct) =>
            {
                var request = new ServiceUpdateRequest(
                    session.Get(image),
                    session.Get(replicas),
                    EnvironmentOf(session, session.All(envAdd)),
                    session.All(envRemove) is { Count: > 0 } removed ? removed : null,
                    session.Get(force));
                if (request == new ServiceUpdateRequest() && !session.Get(withAuth))
                    throw CliException.Usage("No changes given.", "Use --image, --replicas, --env-add, --env-rm, --force or --with-registry-auth.");
                if (request.Replicas < 0)
                    throw CliException.Usage($"--replicas {request.Replicas}: must be 0 or more.");
                new ChangeSubmitter(session).CheckOptions();
                request = request with { RegistryLogins = await LoginsAsync(session, session.Get(service), request.Image, session.Get(withAuth), ct) };
                return await new ChangeSubmitter(session).RunAsync(
                    dryRun => ApiRequest.Post(
                        ApiPathBuilder.With(ApiPathBuilder.Of("services", session.Get(service), "update"), ("dryRun", dryRun)),
                        request,
                        ApiJsonContext.Default.ServiceUpdateRequest),
                    ct);
            });
    }

    /// <returns>Null if there are no logins to send.</returns>
    private static async Task<IReadOnlyList<RegistryLogin>?> LoginsAsync(
        CommandContext session, string service, string? image, bool isAskedFor, CancellationToken ct)
    {
        if (image is null && !isAskedFor)
            return null;
        image ??= (await session.Api.GetAsync(ApiPathBuilder.Of("services", service), ApiJsonContext.Default.ServiceItem, ct)).Image;
        var host = ImageReferenceParser.HostOf(image);
        var logins = await new DockerLoginReader(session.Environment).ForAsync([host], ct);
        if (logins.Count > 0)
            return logins;
        if (isAskedFor)
            session.Printer.Warning($"Docker has no login for {host} on this machine, so no login was sent. Log in with docker login {host}, or for the whole cluster with gantry registry login {host}.");
        return null;
    }

    private static Dictionary<string, string>? EnvironmentOf(CommandContext session, IReadOnlyList<string> pairs)
    {
        if (pairs.Count == 0)
            return null;
        var environment = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in pairs.Select(p => EnvironmentOptionParser.Parse(session, "--env-add", p)))
            environment[name] = value;
        return environment;
    }
}
