using Gantry.Compose.Reading;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// <c>x-gantry.release.pre_deploy</c>: a command, such as a migration, that runs once with the new version of a service
/// before any of its tasks is replaced. It becomes a job of the stack for which the service waits, so that it has runs,
/// logs and a result like others.
/// </summary>
internal static class PreDeployJobBuilder
{
    public static List<ServiceSpec> AddJobs(
        List<ServiceSpec> services,
        IReadOnlyDictionary<string, ServiceDeclaration> declarations
    )
    {
        var names = services.Select(s => s.Name).ToHashSet(StringComparer.Ordinal);
        var all = new List<ServiceSpec>(services.Count);
        foreach (var service in services)
        {
            if (declarations[service.Name].PreDeploy is not { Count: > 0 } command)
            {
                all.Add(service);
                continue;
            }

            var name = PreDeployJob.GetName(service.Name);
            if (names.Add(name))
                all.Add(BuildJob(service, name, command));
            else
                declarations[service.Name]
                    .Value.ReportError(
                        "conflict",
                        $"{declarations[service.Name].Value.Path}: its pre_deploy command runs as a service named {ComposeProblemCollector.Quote(name)}, but another service already has this name.",
                        "Rename the other service."
                    );
            all.Add(
                service with
                {
                    DependsOn = [.. service.DependsOn, new Dependency(name, DependencyCondition.CompletedSuccessfully)],
                }
            );
        }

        return [.. all.OrderBy(s => s.Name, StringComparer.Ordinal)];
    }

    // A migration that failed halfway is not retried automatically.
    private static ServiceSpec BuildJob(ServiceSpec service, string name, IReadOnlyList<string> command) =>
        new(name, BuildContainer(service.Container, command), ServiceMode.ReplicatedJob)
        {
            Restart = new RestartPolicy(RestartCondition.None),
            Placement = service.Placement,
            DependsOn = service.DependsOn,
            ImageByName = service.ImageByName,
            Build = service.Build,
        };

    // The job does not inherit exclusive resources or settings for serving traffic.
    private static ContainerSpec BuildContainer(ContainerSpec container, IReadOnlyList<string> command) =>
        container with
        {
            Command = command,
            HealthCheck = null,
            Probes = [],
            HostPorts = [],
            PreStart = [],
            PostStart = [],
            PreStop = [],
            MacAddress = null,
            Networks = [.. container.Networks.Select(n => new NetworkAttachment(n.Network, []))],
        };
}
