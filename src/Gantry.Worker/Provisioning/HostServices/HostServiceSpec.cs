namespace Gantry.Worker.Provisioning.HostServices;

/// <summary>A program that runs on the node beside the worker, and outlives it.</summary>
/// <param name="Name">Unique on the node, for example <c>gantry-nfs</c>.</param>
/// <param name="Command">The absolute path of the program, then its arguments. It must stay in the foreground.</param>
/// <param name="UnitProperties">For systemd, each <c>NAME=VALUE</c>.</param>
internal sealed record HostServiceSpec(
    string Name,
    IReadOnlyList<string> Command,
    IReadOnlyList<string> UnitProperties
);
