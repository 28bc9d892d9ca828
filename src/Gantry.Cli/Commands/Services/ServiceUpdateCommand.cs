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
    public static Command Create(SharedArguments shared)
    {
        var service = shared.CreateServiceArgument();
        var image = new Option<string?>("--image") { Description = "Image to run", HelpName = "IMAGE" };
        var replicas = new Option<int?>("--replicas") { Description = "Number of replicas", HelpName = "N" };
        var envAdd = new Option<string[]>("--env-add")
        {
            Description = "Set an environment variable. With only NAME, the value is taken from this shell",
            HelpName = "NAME=VALUE",
        };
        var envRemove = new Option<string[]>("--env-rm")
        {
            Description = "Remove an environment variable",
            HelpName = "NAME",
        };
        var force = new Option<bool>("--force") { Description = "Replace the containers even if nothing changed" };
        var withAuth = new Option<bool>("--with-registry-auth")
        {
            Description =
                "Send this machine's registry login for the image to the cluster. With --image, it is always sent",
        };
        return new Command(
            "update",
            "Change the image, environment or number of replicas of a service. The next deploy resets them to the values in the compose file"
        )
            .With(service, image, replicas, envAdd, envRemove, force, withAuth)
            .WithChangeOptions(shared)
            .WithAction(shared, async (context, ct) =>
            {
                var request = new ServiceUpdateRequest(
                    context.Get(image),
                    context.Get(replicas),
                    ParseEnvironment(context, context.GetAll(envAdd)),
                    context.GetAll(envRemove) is { Count: > 0 } removed ? removed : null,
                    context.Get(force)
                );
                if (request == new ServiceUpdateRequest() && !context.Get(withAuth))
                    throw CliException.CreateUsageError(
                        "No changes given.",
                        "Use --image, --replicas, --env-add, --env-rm, --force or --with-registry-auth."
                    );
                if (request.Replicas < 0)
                    throw CliException.CreateUsageError($"--replicas {request.Replicas}: must be 0 or more.");
                new ChangeSubmitter(context).CheckOptions();
                request = request with
                {
                    RegistryLogins = await ReadLoginsAsync(
                        context,
                        context.Get(service),
                        request.Image,
                        context.Get(withAuth),
                        ct
                    ),
                };
                return await new ChangeSubmitter(context).RunAsync(
                    dryRun =>
                        ApiRequest.Post(
                            ApiPathBuilder.With(
                                ApiPathBuilder.Build("services", context.Get(service), "update"),
                                ("dryRun", dryRun)
                            ),
                            request,
                            ApiJsonContext.Default.ServiceUpdateRequest
                        ),
                    ct
                );
            });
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
        image ??= (
            await context.Api.GetAsync(
                ApiPathBuilder.Build("services", service),
                ApiJsonContext.Default.ServiceItem,
                ct
            )
        ).Image;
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
