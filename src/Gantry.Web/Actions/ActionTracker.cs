using System.Net;
using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Web.Client;

namespace Gantry.Web.Actions;

/// <summary>Follows accepted actions to their end, whichever page the user opens meanwhile.</summary>
public sealed class ActionTracker(GantryApiClient api, ServerConnection server, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SuccessDisplayTime = TimeSpan.FromSeconds(8);

    private readonly List<TrackedAction> _shown = [];

    public event Action? Changed;

    /// <summary>Oldest first. A failure or a next step stays until the user closes it.</summary>
    public IReadOnlyList<TrackedAction> Shown => _shown;

    /// <returns>Whether the work has succeeded.</returns>
    public async Task<bool> FollowAsync(UserAction action, IReadOnlyList<string> effects, IReadOnlyList<string> paths)
    {
        var tracked = new TrackedAction(action, effects, goesOn: paths.Count > 0);
        _shown.RemoveAll(other => other.State == ChangeProgressState.Succeeded || other.Action.Title == action.Title);
        _shown.Add(tracked);
        Announce();
        while (tracked.State == ChangeProgressState.Running)
        {
            tracked.Progress = await Task.WhenAll(paths.Select(ReadAsync));
            if (tracked.State != ChangeProgressState.Running)
                break;

            Changed?.Invoke();
            await Task.Delay(PollInterval, time);
        }

        var hasSucceeded = tracked.State == ChangeProgressState.Succeeded;
        if (hasSucceeded && tracked.Progress.All(part => part.NextStep?.Action is null))
            _ = CloseLaterAsync(tracked);
        else if (!_shown.Contains(tracked))
            _shown.Add(tracked);
        Announce();
        return hasSucceeded;
    }

    public void Close(TrackedAction tracked)
    {
        _shown.Remove(tracked);
        Changed?.Invoke();
    }

    private void Announce()
    {
        Changed?.Invoke();
        server.RequestRefresh();
    }

    private async Task CloseLaterAsync(TrackedAction tracked)
    {
        await Task.Delay(SuccessDisplayTime, time);
        Close(tracked);
    }

    private async Task<ChangeProgress> ReadAsync(string path)
    {
        try
        {
            return await api.CallAsync(new ApiRequest<ChangeProgress>(HttpMethod.Get, path));
        }
        catch (ApiException ex) when (ex.IsUnanswered || ex.Status >= HttpStatusCode.InternalServerError)
        {
            return new(ChangeProgressState.Running, ex.Reason);
        }
        catch (ApiException ex)
        {
            return new(ChangeProgressState.Failed, $"How it has ended is unknown. {ex.Reason}");
        }
    }
}
