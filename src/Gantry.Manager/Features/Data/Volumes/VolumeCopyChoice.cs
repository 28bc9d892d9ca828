using Gantry.Model.Api;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>A volume whose copy a user must choose before its stack is deployed.</summary>
/// <param name="Copies">Describes the copies, for display.</param>
/// <param name="Advice">Names the commands that choose one.</param>
internal sealed record VolumeCopyChoice(string Volume, string Copies, string Advice)
{
    public string Message => $"{Copies} {Advice}";

    /// <summary>Adds the descriptions of the copies to the volumes of a plan.</summary>
    public static StackChangePlan? AddTo(StackChangePlan? plan, List<VolumeCopyChoice> choices)
    {
        if (plan is null || choices.Count == 0)
            return plan;
        var volumes = plan.Volumes.Select(volume =>
            volume with
            {
                Copies = choices.Find(choice => choice.Volume == volume.Name)?.Copies,
            }
        );
        return plan with { Volumes = [.. volumes] };
    }
}
