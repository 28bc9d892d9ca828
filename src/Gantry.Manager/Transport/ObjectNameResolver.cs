using System.Globalization;
using Gantry.Manager.Changes;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Transport;

/// <summary>Resolves what a user typed: an id, an id prefix or a name. All lookups go through here.</summary>
internal static class ObjectNameResolver
{
    /// <summary>Shorter prefixes are more likely a typing mistake.</summary>
    private const int MinPrefixLength = 3;

    private const int MaxCandidates = 10;

    extension(Snapshot state)
    {
        public Stack ResolveStack(string text) =>
            state.FindStack(text)
            ?? throw ApiProblemFactory.CreateNotFound($"Stack '{text}' not found. List stacks with 'gantry stack ls'.");

        /// <summary>
        /// The stack that a list is filtered by; null for all. The stack need not exist: a watched list may be of a
        /// stack that is deployed later.
        /// </summary>
        public string? GetStackFilter(HttpContext http) =>
            http.GetQueryText("stack") is { } name && !http.WantsEvents
                ? state.ResolveStack(name).Name
                : http.GetQueryText("stack");

        /// <param name="caller">
        /// Services that this caller may not see are hidden, even from ambiguity errors. Null hides nothing.
        /// </param>
        public Service ResolveService(string text, Caller? caller = null)
        {
            if (
                RandomId.TryParse(text, out var id)
                && state.Find(new ServiceId(id)) is { } existing
                && CanSee(caller, existing.Stack)
            )
                return existing;
            var services = state.Services.Where(s => CanSee(caller, s.Stack)).ToList();
            return GetSingleMatch("service", text, [.. services.Where(s => s.FullName == text)], s => s.FullName)
                ?? GetSingleMatch("service", text, [.. services.Where(s => s.Name == text)], s => s.FullName)
                ?? GetSingleMatch("service", text, [.. services.Where(s => IsPrefix(text, s.Id.Value))], s =>
                    $"{s.FullName} ({s.Id})"
                )
                ?? throw ApiProblemFactory.CreateNotFound(
                    $"Service '{text}' not found. List services with 'gantry service ls'."
                );
        }

        /// <inheritdoc cref="ResolveService"/>
        public ServiceTask ResolveTask(string text, Caller? caller = null)
        {
            if (
                RandomId.TryParse(text, out var id)
                && state.Find(new TaskId(id)) is { } existing
                && CanSee(caller, existing.Stack)
            )
                return existing;
            var services = state.Services.Where(s => CanSee(caller, s.Stack)).ToList();
            return FindTaskByName(state, services, text)
                ?? GetSingleMatch(
                    "task",
                    text,
                    [.. state.Tasks.Where(t => IsPrefix(text, t.Id.Value) && CanSee(caller, t.Stack))],
                    t => $"{TaskSlotQueries.GetName(state, t)} ({t.Id})"
                )
                ?? throw CreateTaskNotFoundError(services, text);
        }

        public Node ResolveNode(string text)
        {
            if (RandomId.TryParse(text, out var id) && state.Find(new NodeId(id)) is { } existing)
                return existing;
            return state.FindNode(text)
                ?? GetSingleMatch("node", text, [.. state.Nodes.Where(n => IsPrefix(text, n.Id.Value))], n =>
                    $"{n.Name} ({n.Id})"
                )
                ?? throw ApiProblemFactory.CreateNotFound(
                    $"Node '{text}' not found. List nodes with 'gantry node ls'."
                );
        }

        public JoinToken ResolveJoinToken(string text)
        {
            if (RandomId.TryParse(text, out var id) && state.Find(new JoinTokenId(id)) is { } known)
                return known;
            return GetSingleMatch("join token", text, [.. state.JoinTokens.Where(t => IsPrefix(text, t.Id.Value))], t =>
                t.Id.ToString()
            )
                ?? throw ApiProblemFactory.CreateNotFound(
                    $"Join token '{text}' not found. List join tokens with 'gantry node token ls'."
                );
        }

        /// <inheritdoc cref="ResolveService"/>
        public Deployment ResolveDeployment(string text, Caller? caller = null)
        {
            if (
                RandomId.TryParse(text, out var id)
                && state.Find(new DeploymentId(id)) is { } known
                && CanSee(caller, known.Stack)
            )
                return known;
            return GetSingleMatch(
                "deployment",
                text,
                [.. state.Deployments.Where(d => IsPrefix(text, d.Id.Value) && CanSee(caller, d.Stack))],
                d => $"{d.Id} of {d.Stack}"
            )
                ?? state.GetDeployments(text).LastOrDefault(d => CanSee(caller, d.Stack))
                ?? throw ApiProblemFactory.CreateNotFound(
                    $"Deployment '{text}' not found. List deployments with 'gantry deployment ls'."
                );
        }
    }

    private static bool CanSee(Caller? caller, string stack) => caller is null || caller.CanSee(stack);

    // Names of services and of nodes may contain dots themselves: any dot may be the separator.
    private static ServiceTask? FindTaskByName(Snapshot state, List<Service> services, string text)
    {
        for (var dot = text.IndexOf('.'); dot >= 0; dot = text.IndexOf('.', dot + 1))
        {
            if (FindTaskInSlot(state, services, text[..dot], text[(dot + 1)..]) is { } task)
                return task;
        }

        return null;
    }

    // The name of a slot refers to the task that lists currently show for it, not to its earlier tasks.
    private static ServiceTask? FindTaskInSlot(Snapshot state, List<Service> services, string owner, string slot)
    {
        var named = services.FindAll(s => s.FullName == owner);
        if (named.Count == 0)
            named = services.FindAll(s => s.Name == owner);
        if (GetSingleMatch("service", owner, named, s => s.FullName) is not { } service)
            return null;

        return TaskSlotQueries.GetCurrentTasks(state, service).FirstOrDefault(t => IsSlot(state, t, slot))
            ?? state
                .GetTasks(service.Id)
                .Where(t => IsSlot(state, t, slot))
                .MaxBy(t => (t.Revision, t.CreatedAt, t.RestartCount));
    }

    // Commands that accept a service or a task look for the task last.
    private static ApiProblemException CreateTaskNotFoundError(List<Service> services, string text)
    {
        if (int.TryParse(text[(text.LastIndexOf('.') + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out _))
            return ApiProblemFactory.CreateNotFound($"Task '{text}' not found. List tasks with 'gantry ps'.");
        return services.Find(s => s.FullName == text || s.Name == text) is { } service
            ? ApiProblemFactory.CreateNotFound(
                $"'{text}' is a service, not a task. List its tasks with 'gantry service ps {service.FullName}'."
            )
            : ApiProblemFactory.CreateNotFound(
                $"Service or task '{text}' not found. List them with 'gantry service ls' and 'gantry ps'."
            );
    }

    private static bool IsSlot(Snapshot state, ServiceTask task, string slot) =>
        task.Slot > 0
            ? task.Slot.ToString() == slot
            : task.NodeId is { } node && (state.Find(node)?.Name == slot || node.ToString() == slot);

    private static bool IsPrefix(string text, RandomId id) =>
        text.Length is >= MinPrefixLength and < RandomId.Length
        && id.ToString().StartsWith(text, StringComparison.Ordinal);

    private static T? GetSingleMatch<T>(string kind, string text, List<T> found, Func<T, string> getName)
        where T : class
    {
        if (found.Count <= 1)
            return found.FirstOrDefault();
        var names = string.Join(", ", found.Select(getName).Order(StringComparer.Ordinal).Take(MaxCandidates));
        var more = found.Count > MaxCandidates ? $" and {found.Count - MaxCandidates} more" : "";
        throw ApiProblemFactory.CreateAmbiguous(
            $"'{text}' is ambiguous: it matches {found.Count} {kind}s: {names}{more}. Use one of these."
        );
    }
}
