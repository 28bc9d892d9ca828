using Gantry.Model.Services;

namespace Gantry.Orchestration.Queries;

/// <summary>Follows <c>depends_on</c>. Pure.</summary>
internal static class DependencyFinder
{
    /// <returns>The names of the services that this one depends on, directly or through others.</returns>
    public static HashSet<string> FindAll(string service, Func<string, ServiceSpec?> findSpec)
    {
        var found = new HashSet<string>();
        var open = new Queue<string>([service]);
        while (open.TryDequeue(out var name))
        {
            foreach (var dependency in (findSpec(name)?.DependsOn ?? []).Where(d => found.Add(d.Service)))
                open.Enqueue(dependency.Service);
        }

        return found;
    }
}
