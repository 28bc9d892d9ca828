using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;

namespace Gantry.Web.Actions;

/// <summary>What the dialog of an action shows: a review, a conflict or a refusal.</summary>
public sealed class ActionQuestion(UserAction action)
{
    private readonly TaskCompletionSource<bool> _agrees = new();

    public UserAction Action => action;

    public ChangeReview? Review { get; init; }

    /// <summary>Whether the user has agreed to an earlier review, which no longer holds.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Whether the user goes on with the review's alternative, and not with the action.</summary>
    public bool TakesAlternative { get; set; }

    public FileConflict? Conflict { get; init; }

    /// <summary>The user's choice for the <see cref="Conflict"/>.</summary>
    public FileAnswer? FileAnswer { get; set; }

    public ApiException? Refusal { get; init; }

    /// <summary>True if the user goes on. After a refusal, that is with its next step.</summary>
    public Task<bool> Agrees => _agrees.Task;

    /// <summary>The names that the user must type, because data is at stake.</summary>
    public List<string> ListNamesToType() =>
        Review is null
            ? []
            : [.. Review.Dangers.Select(danger => danger.Subject).Prepend(Review.Subject).OfType<string>().Distinct()];

    public void Answer(bool agrees) => _agrees.TrySetResult(agrees);
}
