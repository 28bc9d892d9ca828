using Gantry.Testing.Docker;

namespace Gantry.SystemTests.Labs;

/// <summary>
/// Several machines on one switch, each with an engine that has busybox. Labs can run in parallel. Disposing a lab
/// removes all of its resources.
/// </summary>
internal sealed class Lab : IAsyncDisposable
{
    private Lab(LabSwitch @switch, IReadOnlyList<LabMachine> machines)
    {
        Switch = @switch;
        Machines = machines;
    }

    public LabSwitch Switch { get; }

    public IReadOnlyList<LabMachine> Machines { get; }

    /// <param name="containerdStores">Whether each machine has containerd's image store; null for the default one.</param>
    public static async Task<Lab> StartAsync(
        int machines,
        CancellationToken ct,
        IReadOnlyList<bool>? containerdStores = null
    )
    {
        var @switch = await LabSwitch.CreateAsync(ct);
        var folder = Directory.CreateTempSubdirectory(@switch.Name);
        List<Task<LabMachine>> starting = [];
        try
        {
            // Load one saved image into every engine. An image without a registry is identified by its ID, which must
            // match on all machines.
            var images = Path.Combine(folder.FullName, "images.tar");
            await HostTool.RunAsync(ct, "docker", "save", "-o", images, LocalEngine.Busybox);
            starting.AddRange(
                Enumerable
                    .Range(1, machines)
                    .Select(number => LabMachine.StartAsync(number, @switch, images, containerdStores?[number - 1], ct))
            );
            return new Lab(@switch, await Task.WhenAll(starting));
        }
        catch
        {
            List<LabMachine> started = [];
            foreach (var machine in starting.Where(s => s.IsCompletedSuccessfully))
                started.Add(await machine);
            await EndAsync(@switch, started);
            throw;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Drops all traffic between two machines. Other machines still reach both.</summary>
    public static async Task DropAsync(LabMachine one, LabMachine other, CancellationToken ct)
    {
        await one.IgnoreAsync(other, ct);
        await other.IgnoreAsync(one, ct);
    }

    public static async Task UndropAsync(LabMachine one, LabMachine other, CancellationToken ct)
    {
        await one.ListenToAsync(other, ct);
        await other.ListenToAsync(one, ct);
    }

    public ValueTask DisposeAsync() => EndAsync(Switch, Machines);

    private static async ValueTask EndAsync(LabSwitch @switch, IReadOnlyList<LabMachine> machines)
    {
        try
        {
            await Task.WhenAll(machines.Select(m => m.DisposeAsync().AsTask()));
        }
        finally
        {
            await @switch.DisposeAsync();
        }
    }
}
