using Gantry.Model.Jobs;
using Gantry.Model.Registries;
using Gantry.Model.Services;
using Gantry.Orchestration.Dangers;

namespace Gantry.Manager.Features.Apps.Stacks;

/// <summary>
/// Finds checks for new images that would use up the pulls which Docker Hub allows for free. It counts each request
/// for a manifest as a pull, so deploys would fail too. Pure.
/// </summary>
internal static class DockerHubLimitCheck
{
    private const int MaxAnonymousPulls = 100;
    private const int MaxPullsOfFreeAccount = 200;
    private const int WindowHours = 6;
    private const int WindowsPerDay = 24 / WindowHours;

    /// <param name="logins">Those that the deploy brings.</param>
    public static IEnumerable<string> FindNotes(DeclaredStack stack, IEnumerable<StoredRegistryLogin> logins)
    {
        if (CountDailyChecks(stack) == 0)
            yield break;

        // Each account has a limit of its own.
        var account = logins.FirstOrDefault(login => login.Host == ImageReferenceParser.DefaultHost)?.Username
            ?? FindAccount(stack);
        var sharing = stack.ReadOthers().Where(other => FindAccount(other) == account).Prepend(stack);
        var checks = sharing.Sum(CountDailyChecks) / WindowsPerDay;
        var asks = $"The cluster would ask Docker Hub for new images {checks} times in {WindowHours} hours";
        if (account is null && checks > MaxAnonymousPulls)
            yield return $"{asks}, and it allows {MaxAnonymousPulls} pulls without a login. Then no node can pull from it. Choose a rarer schedule in x-gantry.image_update, or run 'gantry registry login'.";
        else if (account is not null && checks > MaxPullsOfFreeAccount)
            yield return $"{asks}, and it allows a free account {MaxPullsOfFreeAccount} pulls. Unless the account is paid, choose a rarer schedule in x-gantry.image_update.";
    }

    // Services that follow one tag share a check.
    private static int CountDailyChecks(DeclaredStack stack) =>
        stack
            .Services.Where(service => service.FileSpec.ImageUpdate is not null && IsHubTag(service.Container.Image))
            .GroupBy(service => service.Container.Image, service => service.FileSpec.ImageUpdate!.Schedule)
            .Sum(schedules => schedules.Max(CountDailyRuns));

    private static string? FindAccount(DeclaredStack stack) =>
        (FindLogin(stack, stack.Name) ?? FindLogin(stack, owner: null))?.Username;

    private static StoredRegistryLogin? FindLogin(DeclaredStack stack, string? owner) =>
        stack.State.FindByName<StoredRegistryLogin>(
            StoredRegistryLogin.FormatName(owner, ImageReferenceParser.DefaultHost)
        );

    private static bool IsHubTag(string image) =>
        ImageReferenceParser.GetRegistryHost(image) == ImageReferenceParser.DefaultHost
        && !ImageReferenceParser.HasDigest(image);

    private static int CountDailyRuns(string text)
    {
        var schedule = CronSchedule.TryParse(text, timeZone: null);
        var first = schedule?.GetNextOccurrence(DateTimeOffset.UnixEpoch);
        var runs = 0;
        for (var at = first; at < first?.AddDays(1); at = schedule!.GetNextOccurrence(at.Value))
            runs++;
        return runs;
    }
}
