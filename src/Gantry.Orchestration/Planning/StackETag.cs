using System.Globalization;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;

namespace Gantry.Orchestration.Planning;

/// <summary>Computes the ETag of a stack, which changes whenever somebody changes the stack.</summary>
internal static class StackETag
{
    private const int Length = 8;

    /// <summary>
    /// Covers only changes made by users. A stack that was removed and created again gets different ETags than before.
    /// </summary>
    public static string Compute(Stack stack)
    {
        var changed = string.Create(
            CultureInfo.InvariantCulture,
            $"{stack.CreatedAt:O} {stack.UpdatedAt:O} {stack.IsStopped} {stack.IsRemoved}"
        );
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{stack.Revision}-{StableHash.ComputeSha256Hex(changed)[..Length]}"
        );
    }
}
