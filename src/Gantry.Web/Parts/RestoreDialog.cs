using Gantry.Client;
using Gantry.Model.Api;
using Gantry.Web.Client;

namespace Gantry.Web.Parts;

/// <summary>Shows what a restore or a failover would do, and starts it if the user agrees.</summary>
internal static class RestoreDialog
{
    /// <param name="createRequest">Gets null for the dry run, and then its result.</param>
    /// <returns>Whether it was started.</returns>
    public static async Task<bool> ShowAsync(
        GantryApiClient api,
        ButtonActionRunner actions,
        Func<RestorePlan?, ApiRequest<RestorePlan>> createRequest,
        string verb,
        string command
    )
    {
        RestorePlan plan;
        try
        {
            plan = await api.CallAsync(createRequest(null).AsDryRun());
        }
        catch (ApiException ex)
        {
            actions.ShowRejection(ex.Message);
            return false;
        }

        var names = string.Join(", ", plan.Volumes.Select(volume => volume.Name));
        List<string> lines =
        [
            .. plan.Volumes.Select(volume => $"{volume.Name} on {volume.Node} gets the data of {volume.DataFrom:u}."),
            .. plan.Warnings,
            "Services stop while their data is replaced. That data stays with its volume as a kept copy.",
        ];
        return await actions.ConfirmAsync(
            new ConfirmationDialogContent($"{verb} {names}?", lines, verb, command),
            "It has started. The stack's tab Data shows how it ends.",
            () => api.SendAsync(createRequest(plan))
        );
    }
}
