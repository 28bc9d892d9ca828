using Gantry.Host.Files;
using Gantry.SystemTests.Labs;

namespace Gantry.SystemTests.Testing;

/// <summary>A developer's machine that reaches the machines of a lab over SSH, and has the access key of a bucket.</summary>
internal sealed class Laptop : IAsyncDisposable
{
    private readonly List<SshServer> _servers = [];
    private GantryCommand _shell = null!;

    public WorkFolder Home { get; } = new("laptop");

    public IReadOnlyList<SshServer> Servers => _servers;

    /// <summary>Scripts find the machines in <c>$M1</c>, <c>$M2</c> and so on.</summary>
    public static async Task<Laptop> StartAsync(
        Lab lab,
        IEnumerable<LabMachine> machines,
        S3Server bucket,
        CancellationToken ct
    )
    {
        var laptop = new Laptop();
        foreach (var machine in machines)
            laptop._servers.Add(await SshServer.StartAsync(machine, ct));
        laptop._shell = new GantryCommand(laptop.Home.FullPath)
        {
            Network = lab.Switch.Neighbour,
            ["PATH"] =
                $"{await SshServer.CreateClientAsync(laptop._servers, ct)}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        foreach (
            var (name, value) in bucket.Variables.Concat(
                lab.Machines.Select(m => KeyValuePair.Create(m.Name.ToUpperInvariant(), m.Address))
            )
        )
            laptop._shell[name] = value;
        return laptop;
    }

    public async Task<CommandOutcome> TryRunAsync(string script, CancellationToken ct)
    {
        // A development build has many files, so the machines get a script that runs it.
        if (GantryBinary.IsDebugBuild)
            script = script.Replace(
                "cluster init",
                $"cluster init --binary {Home.Write("gantry", $"#!/bin/sh\nexec {GantryBinary.Path} \"$@\"\n")}",
                StringComparison.Ordinal
            );
        var outcome = await _shell.RunScriptAsync(script, ct);
        TestContext.Current.TestOutputHelper?.WriteLine($"$ {script}\n{outcome.Output}{outcome.Errors}");
        return outcome;
    }

    /// <returns>The standard output, trimmed.</returns>
    public async Task<string> RunAsync(string script, CancellationToken ct)
    {
        var outcome = await TryRunAsync(script, ct);
        if (outcome.ExitCode == 0)
            return outcome.Output.Trim();
        var logs = await Task.WhenAll(
            _servers.Select(server => server.InsideAsync(ct, "sh", "-c", "tail -n 15 /var/log/gantry*.log || true"))
        );
        throw new InvalidOperationException($"{script}\n{outcome}\n{string.Join('\n', logs)}");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var server in _servers)
            await server.DisposeAsync();
        Home.Dispose();
    }
}
