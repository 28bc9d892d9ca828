using System.Text.RegularExpressions;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Orchestration.Queries;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>Creates and removes networks that belong to no stack. Pure.</summary>
/// <remarks>Both methods throw <see cref="ApiProblemException"/> if they refuse the change.</remarks>
internal static partial class NetworkChanges
{
    /// <summary>Nodes create the network when they get a task that uses it.</summary>
    public static Network Create(ChangeContext change, CreateNetworkRequest request)
    {
        var (state, spec) = (change.Tx.State, ToSpec(request));
        if (state.FindNetwork(spec.Name) is not null)
            throw ApiProblemFactory.CreateConflict($"Network '{spec.Name}'  already exists.");
        if (StackAdmissionChecks.ValidateNetwork(state, spec).FirstOrDefault() is { } problem)
            throw ApiProblemFactory.CreateRefused(problem);
        var network = new Network(Stack: null, spec, new Dictionary<NodeId, string>());
        change.Tx.Put(network);
        change.RecordEvent(StandaloneEventType.NetworkCreated, $"{change.Actor} created network {spec.Name}.");
        return network;
    }

    public static Network Remove(ChangeContext change, string name)
    {
        var state = change.Tx.State;
        var network = state.FindNetwork(name) ?? throw ApiProblemFactory.CreateFullNameNotFound("network", name);
        if (network.Stack is { } stack)
            throw ApiProblemFactory.CreateRefused(
                $"Network '{name}' belongs to stack '{stack}'. Remove it from the compose file, or remove the stack."
            );
        if (state.FindDeclaredServices(s => s.Container.Networks.Any(n => n.Network == name)) is [_, ..] users)
            throw ApiProblemFactory.CreateConflict(
                $"Network '{name}' is used by {string.Join(", ", users)}. Disconnect or remove these services first."
            );
        if (state.GetUsedNetworks().Contains(name))
            throw ApiProblemFactory.CreateConflict(
                $"Network '{name}' still has containers. Remove or update their services, and retry."
            );
        change.Tx.Remove(network);
        change.RecordEvent(StandaloneEventType.NetworkRemoved, $"{change.Actor} removed network {name}.");
        return network;
    }

    private static NetworkSpec ToSpec(CreateNetworkRequest request)
    {
        if (!NameRegex().IsMatch(request.Name) || request.Name is "host" or "bridge" or "none" or "default")
            throw ApiProblemFactory.CreateRefused(
                $"Invalid network name '{request.Name}': use at most 63 letters, digits, '_', '-' and '.', starting with a letter or digit. Docker reserves host, bridge, none and default."
            );
        var spec = new NetworkSpec(request.Name)
        {
            Driver = request.Driver,
            Subnet = request.Subnet,
            Internal = request.Internal,
            Attachable = request.Attachable,
            Labels = request.Labels ?? new Dictionary<string, string>(),
        };
        return spec.IsBridge
            ? spec
            : throw ApiProblemFactory.CreateRefused(
                $"Cannot create a network with the driver '{request.Driver}'. Use overlay, or declare the network in a compose file."
            );
    }

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9_.-]{0,62}\z")]
    private static partial Regex NameRegex();
}
