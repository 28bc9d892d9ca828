using Gantry.Model.Api;

namespace Gantry.Web.Actions;

/// <summary>An action that the server has accepted, and how far it has come.</summary>
/// <param name="effects">What its review has announced.</param>
public sealed class TrackedAction(UserAction action, IReadOnlyList<string> effects, bool goesOn)
{
    public UserAction Action => action;

    /// <summary>Work that goes on speaks for itself.</summary>
    public IReadOnlyList<string> Effects => goesOn ? [] : effects;

    /// <summary>One for each piece of work, such as the update of each stack that uses a secret.</summary>
    public IReadOnlyList<ChangeProgress> Progress { get; set; } = [];

    public ChangeProgressState State
    {
        get
        {
            if ((goesOn && Progress.Count == 0) || Progress.Any(part => part.State == ChangeProgressState.Running))
                return ChangeProgressState.Running;

            var hasSucceeded = Progress.All(part => part.State == ChangeProgressState.Succeeded);
            return hasSucceeded ? ChangeProgressState.Succeeded : ChangeProgressState.Failed;
        }
    }
}
