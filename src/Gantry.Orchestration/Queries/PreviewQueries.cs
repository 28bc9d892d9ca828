using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Queries;

/// <summary>Finds the previews of branches. Pure.</summary>
internal static class PreviewQueries
{
    extension(Snapshot state)
    {
        /// <summary>Lists the previews of a stack that are not being removed.</summary>
        public IEnumerable<Stack> GetPreviews(string parent) =>
            state.Stacks.Where(stack => !stack.IsRemoved && stack.Preview?.Parent == parent);

        public bool IsPreview(string? stack) => stack is not null && state.FindStack(stack)?.Preview is not null;
    }
}
