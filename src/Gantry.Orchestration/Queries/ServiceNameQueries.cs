using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>
/// Keeps the full names of services unique: <c>eu_db</c> of stack <c>shop</c> and <c>db</c> of stack <c>shop_eu</c> would
/// share one. Pure.
/// </summary>
internal static class ServiceNameQueries
{
    extension(Snapshot state)
    {
        /// <summary>Returns the other stack that has a service of this full name, or may create one without another deploy.</summary>
        /// <remarks>It ignores case, as DNS does.</remarks>
        public string? FindServiceNameOwner(string stack, string service) =>
            FindOtherReadings(state, stack, service)
                .Where(other =>
                    GetReservedNames(state, other.Stack).Contains(other.Service, StringComparer.OrdinalIgnoreCase)
                )
                .Select(other => other.Stack.Name)
                .FirstOrDefault();

        /// <summary>Whether the store would refuse to create the service now.</summary>
        public bool IsServiceNameTaken(string stack, string service) =>
            FindOtherReadings(state, stack, service)
                .Any(other => state.FindService(other.Stack.Name, other.Service)?.FullName == $"{stack}_{service}");

        /// <summary>Returns a service that keeps the newest revision from being applied. Earlier versions stored such revisions.</summary>
        public string? FindServiceWithTakenName(Stack stack) =>
            state
                .FindStackRevision(stack.Name, stack.Revision)
                ?.Services.Select(service => service.Name)
                .FirstOrDefault(service => state.IsServiceNameTaken(stack.Name, service));
    }

    /// <summary>Splits the full name at each underscore that ends the name of another stack.</summary>
    private static IEnumerable<(Stack Stack, string Service)> FindOtherReadings(
        Snapshot state,
        string stack,
        string service
    )
    {
        var fullName = $"{stack}_{service}";
        for (var at = 0; at < fullName.Length; at++)
        {
            if (
                fullName[at] == '_'
                && at != stack.Length
                && state.FindStack(fullName[..at].ToLowerInvariant()) is { } other
            )
                yield return (other, fullName[(at + 1)..]);
        }
    }

    private static List<string> GetReservedNames(Snapshot state, Stack stack)
    {
        List<string> names = [.. state.GetServices(stack.Name).Select(service => service.Name)];
        if (
            stack.AppliedRevision != stack.Revision
            && state.FindStackRevision(stack.Name, stack.Revision) is { } pending
        )
            names.AddRange(pending.Services.Select(service => service.Name));

        // A release that fails brings back the services that it has removed.
        if (stack.Release is { } release)
            names.AddRange(release.Services.Where(change => change.Value.IsToBeUndone).Select(change => change.Key));
        return names;
    }
}
