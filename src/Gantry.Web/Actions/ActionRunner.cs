using System.Net;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Web.Client;
using Microsoft.AspNetCore.Components;

namespace Gantry.Web.Actions;

/// <summary>
/// The one way to change something: gets the server's review, asks in proportion to its risk, sends the request, and has
/// the work followed to its end.
/// </summary>
public sealed class ActionRunner(GantryApiClient api, ActionTracker tracker, NavigationManager navigation)
{
    public event Action? Changed;

    /// <summary>What the user must answer now; null if nothing.</summary>
    public ActionQuestion? Question { get; private set; }

    /// <param name="showRefusal">Shows a refusal that has no next step, beside the input that caused it. Null uses the dialog.</param>
    /// <returns>Null if the change was refused or cancelled.</returns>
    public async Task<ActionResult?> RunAsync(UserAction action, Action<ApiException>? showRefusal = null)
    {
        var request = WithoutResponseType(action.CreateRequest());
        List<FileAnswer> answers = [];
        while (true)
        {
            try
            {
                return await ReviewAndSendAsync(action, request.Answer(answers));
            }
            catch (ApiException ex) when (ex.FileConflicts is [var conflict, ..])
            {
                var question = new ActionQuestion(action) { Conflict = conflict };
                if (!await AskAsync(question))
                    return null;

                answers.Add(question.FileAnswer!);
            }
            catch (ApiException ex) when (showRefusal is not null && ex.NextStep?.Action is null)
            {
                showRefusal(ex);
                return null;
            }
            catch (ApiException ex)
            {
                if (await ChooseNextStepAsync(action, ex) is not var (step, command))
                    return null;

                var result = await TakeAsync(step, command);
                if (!step.IsPreparation)
                    return IsSameRoute(step, request) ? result : null;
                if (result is null || !await result.Succeeds)
                    return null;
            }
        }
    }

    /// <summary>Opens the page of a next step, or runs its request.</summary>
    public Task<ActionResult?> TakeAsync(NextAction step, string? command)
    {
        if (step.Method is not null)
            return RunAsync(UserAction.FromNextStep(step, command));

        navigation.NavigateTo(step.Path);
        return Task.FromResult<ActionResult?>(null);
    }

    /// <summary>Returns the review of a request. Dangers are a part of it, and no refusal.</summary>
    /// <exception cref="ApiException">The change would be refused.</exception>
    public async Task<ChangeReview> ReviewAsync(ApiRequest request)
    {
        try
        {
            return await api.CallAsync(request.AsReview());
        }
        catch (ApiException ex) when (ex.Dangers.Count > 0)
        {
            return ChangeReview.Disruptive() with { Dangers = ex.Dangers };
        }
    }

    private static ApiRequest<NoContent> WithoutResponseType(ApiRequest request) =>
        new(request.Method, request.Path) { Body = request.Body, Headers = request.Headers };

    private static bool IsSameRoute(NextAction step, ApiRequest request) =>
        step.Method == request.Method.Method && step.Path.Split('?')[0] == request.Path.Split('?')[0];

    // A request can have only one condition.
    private static string? FindTag(ApiRequest request, ChangeReview review) =>
        request.Headers.Any(header => header.Name.StartsWith("If-", StringComparison.Ordinal)) ? null : review.Tag;

    private static bool NeedsQuestion(UserAction action, ChangeReview review)
    {
        if (review.Risk == ChangeRisk.Loss || review.Dangers.Count > 0)
            return true;
        if (action.ShownReview is not null)
            return false;

        return review.Risk != ChangeRisk.None || action.AlwaysAsks;
    }

    /// <returns>Null if the user has only closed the refusal.</returns>
    private async Task<(NextAction Step, string? Command)?> ChooseNextStepAsync(UserAction action, ApiException refusal)
    {
        var question = new ActionQuestion(action) { Refusal = refusal };
        if (!await AskAsync(question) || refusal.NextStep is not { Action: { } step } next)
            return null;
        return question.TakesAlternative ? (next.Alternative!, null) : (step, next.Command);
    }

    private async Task<ActionResult?> ReviewAndSendAsync(UserAction action, ApiRequest<NoContent> request)
    {
        var review = action.ShownReview ?? await ReviewAsync(request);
        for (var isRepeated = false; ; isRepeated = true)
        {
            var asks = isRepeated || NeedsQuestion(action, review);
            var question = new ActionQuestion(action) { Review = review, IsRepeated = isRepeated };
            if (asks && !await AskAsync(question))
                return null;
            if (question.TakesAlternative)
                return await TakeAsync(review.Alternative!, command: null);

            var tag = asks || action.ShownReview is not null ? FindTag(request, review) : null;
            try
            {
                var result = await api.ChangeAsync(
                    request.Accept([.. review.Dangers.Select(danger => danger.Name)]).ExpectETag(tag)
                );
                return result with { Succeeds = tracker.FollowAsync(action, review.Effects, result.ProgressPaths) };
            }
            catch (ApiException ex) when (ex.Status == HttpStatusCode.PreconditionFailed && tag is not null)
            {
                review = await ReviewAsync(request);
            }
            catch (ApiException ex) when (ex.Dangers.Count > 0)
            {
                review = review with { Dangers = [.. review.Dangers.UnionBy(ex.Dangers, danger => danger.Name)] };
            }
        }
    }

    private async Task<bool> AskAsync(ActionQuestion question)
    {
        Question?.Answer(false);
        Question = question;
        Changed?.Invoke();
        var agrees = await question.Agrees;
        if (Question == question)
            Question = null;
        Changed?.Invoke();
        return agrees;
    }
}
