using Gantry.Compose.Importing;
using Gantry.Manager.Transport;
using Gantry.Model.Importing;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Finds the stacks that must be taken over together: those that share a network or a volume. Pure.</summary>
internal static class ImportGrouping
{
    /// <param name="names">The stacks that the user has named; none selects all that are not imported yet.</param>
    /// <returns>The groups, and the stacks in each, by name.</returns>
    /// <exception cref="ApiProblemException">A name is unknown, or a stack would be cut off from one that is not named.</exception>
    public static List<List<SourceStack>> Select(
        Snapshot state,
        List<SourceStack> stacks,
        IReadOnlyList<string> names,
        Node node
    )
    {
        var candidates = stacks.FindAll(stack => stack.Services.Count > 0 && FindImport(state, stack) is null);
        foreach (var name in names.Except(candidates.Select(stack => stack.Name)))
            throw stacks.Find(stack => stack.Name == name) is { } known && FindImport(state, known) is { } import
                ? ApiProblemFactory.CreateConflict(
                    ImportRoutes.DescribeActive(state, import)
                        ?? $"{name} is already imported. Hand it back with --undo."
                )
                : ApiProblemFactory.CreateNotFound(
                    $"Node {node.Name} has no stack or project '{name}' to import. It has: {(candidates.Count == 0 ? "none" : string.Join(", ", candidates.Select(stack => stack.Name)))}."
                );
        if (candidates.Count == 0)
            throw ApiProblemFactory.CreateNotFound($"Node {node.Name} has nothing to import.");

        var groups = Group(candidates)
            .FindAll(group => names.Count == 0 || group.Exists(stack => names.Contains(stack.Name)));
        foreach (
            var group in groups.Where(group =>
                names.Count > 0 && !group.TrueForAll(stack => names.Contains(stack.Name))
            )
        )
            throw ApiProblemFactory.CreateRefused(
                $"These stacks share a network or a volume, so they must be imported together. Name all of them: {string.Join(' ', group.Select(stack => stack.Name))}"
            );
        return groups;
    }

    // The old definitions of an imported stack still exist. A new stack of the same name has other IDs.
    private static StackImport? FindImport(Snapshot state, SourceStack stack) =>
        state
            .GetAll<StackImport>()
            .FirstOrDefault(import =>
                import
                    .Services.SelectMany(GetIds)
                    .Intersect(stack.Services.SelectMany(service => GetIds(service.Original!)))
                    .Any()
            );

    private static IEnumerable<string> GetIds(ImportedService service) => service.Ids.Concat(service.StoppedIds);

    private static List<List<SourceStack>> Group(List<SourceStack> stacks)
    {
        var groups = new List<List<SourceStack>>();
        foreach (var stack in stacks)
        {
            var connected = groups.FindAll(group =>
                group.Exists(other => Shares(stack, other, "networks") || Shares(stack, other, "volumes"))
            );
            groups =
            [
                .. groups.Except(connected),
                [
                    .. connected
                        .SelectMany(group => group)
                        .Append(stack)
                        .OrderBy(each => each.Name, StringComparer.Ordinal),
                ],
            ];
        }

        return [.. groups.OrderBy(group => group[0].Name, StringComparer.Ordinal)];
    }

    private static bool Shares(SourceStack one, SourceStack other, string section) =>
        one.GetDeclared(section).Intersect(other.GetDeclared(section)).Any();
}
