using Gantry.Model.Configs;
using Gantry.Model.Networks;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>Describes a stack as it is now, after scaling, updates and rollbacks. Pure.</summary>
internal static class DeployedStackReader
{
    public static StackSpec Read(Snapshot state, string stack)
    {
        var services = state
            .GetServices(stack)
            .Where(service => service is { IsRemoved: false, OneOffOf: null })
            .Select(service =>
                service.Spec with
                {
                    Container = service.Spec.Container with
                    {
                        Mounts = [.. service.Spec.Container.Mounts.Select(ToDeclaredMount)],
                    },
                }
            )
            .ToList();

        // A service that was rolled back may use what only an earlier revision declares.
        var revisions = state.GetRevisions(stack).Reverse().ToList();
        var networks = ListNames(services, s => s.Container.Networks.Select(n => n.Network))
            .Select(name =>
                revisions.SelectMany(r => r.Networks).FirstOrDefault(n => n.Name == name)
                ?? new NetworkSpec(name, External: true)
            );
        var volumes = ListNames(services, s => s.Container.GetVolumeNames())
            .Select(name =>
                revisions.SelectMany(r => r.Volumes).FirstOrDefault(v => v.Name == name)
                ?? new VolumeSpec(name, External: true)
            );
        var secrets = ListNames(services, s =>
            s.Container.Secrets.Select(m => m.Source).Concat(s.Ingress.Select(r => r.BasicAuth).OfType<string>())
        );
        var configs = ListNames(services, s => s.Container.Configs.Select(m => m.Source));
        return new StackSpec(stack, services, [.. networks], [.. volumes])
        {
            Secrets = [.. secrets.Select(name => new SecretSpec(name, External: true))],
            Configs = [.. configs.Select(name => new ConfigSpec(name, External: true))],
        };
    }

    private static Mount ToDeclaredMount(Mount mount) =>
        mount.ProjectPath is { } path
            ? new Mount(MountType.Bind, path, mount.Target, mount.ReadOnly)
            {
                CreateHostPath = true,
                SeLinux = mount.SeLinux,
            }
            : mount;

    private static IEnumerable<string> ListNames(
        List<ServiceSpec> services,
        Func<ServiceSpec, IEnumerable<string>> getNames
    ) => services.SelectMany(getNames).Distinct().Order(StringComparer.Ordinal);
}
