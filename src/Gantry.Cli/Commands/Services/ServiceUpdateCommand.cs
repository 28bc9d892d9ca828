using System.CommandLine;
using Gantry.Cli.Client;
using Gantry.Cli.Commands.Deployments;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Cli.Commands.Services;

/// <summary><c>gantry service update</c>: changes settings of a service until the next deploy.</summary>
internal static class ServiceUpdateCommand
{
    public static Command Create(SharedArguments parts)
    {
        var service = parts.CreateServiceArgument();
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
            .With(service, image, replicas, envAdd, envRemove, force, withAuth).WithChangeOptions(parts)
            .WithAction(parts, async (session, ct) =>
            {
                var request = new ServiceUpdateRequest(
                    session.Get(image),
                    session.Get(replicas),
                    ParseEnvironment(session, session.GetAll(envAdd)),
                    session.GetAll(envRemove) is { Count: > 0 } removed ? removed : null,
                    session.Get(force));
                if (request == new ServiceUpdateRequest() && !session.Get(withAuth))
                    throw CliException.CreateUsageError("No changes given.", "Use --image, --replicas, --env-add, --env-rm, --force or --with-registry-auth.");
                if (request.Replicas < 0)
                    throw CliException.CreateUsageError($"--replicas {request.Replicas}: must be 0 or more.");
                new ChangeSubmitter(session).CheckOptions();
                request = request with { RegistryLogins = await ReadLoginsAsync(session, session.Get(service), request.Image, session.Get(withAuth), ct) };
                return await new ChangeSubmitter(session).RunAsync(
                    dryRun => ApiRequest.Post(
                        ApiPathBuilder.With(ApiPathBuilder.Build("services", session.Get(service), "update"), ("dryRun", dryRun)),
                        request,
                        ApiJsonContext.Default.ServiceUpdateRequest),
                    ct);
            });
    }

    /// <returns>Null if there are no logins to send.</returns>
    private static async Task<IReadOnlyList<RegistryLogin>?> ReadLoginsAsync(
        CommandContext session, string service, string? image, bool isAskedFor, CancellationToken ct)
    {
        if (image is null && !isAskedFor)
            return null;
        image ??= (await session.Api.GetAsync(ApiPathBuilder.Build("services", service), ApiJsonContext.Default.ServiceItem, ct)).Image;
        var host = ImageReferenceParser.GetRegistryHost(image);
        var logins = await new DockerLoginReader(session.Environment).ReadLoginsAsync([host], ct);
        if (logins.Count > 0)
            return logins;
        if (isAskedFor)
            session.Printer.WriteWarning($"Docker has no login for {host} on this machine, so no login was sent. Log in with docker login {host}, or for the whole cluster with gantry registry login {host}.");
        return null;
    }

    private static Dictionary<string, string>? ParseEnvironment(CommandContext session, IReadOnlyList<string> pairs)
    {
        if (pairs.Count == 0)
            return null;
        var environment = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in pairs.Select(p => EnvironmentOptionParser.Parse(session, "--env-add", p)))
            environment[name] = value;
        return environment;
    }
}
