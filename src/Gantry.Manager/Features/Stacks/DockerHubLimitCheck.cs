using Gantry.Manager.Orchestration.Dangers;
using Gantry.Model.Jobs;
using Gantry.Model.Registries;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Stacks;

/// <summary>
/// Finds checks for new images that would use up the pulls which Docker Hub allows without a login. It counts each request
/// for a manifest as a pull, so deploys would fail too. Pure.
/// </summary>
internal static class DockerHubLimitCheck
{
    private const int MaxPulls = 100;
    private const int WindowHours = 6;
    private const int WindowsPerDay = 24 / WindowHours;

    /// <param name="logins">Those that the deploy brings.</param>
    public static IEnumerable<string> FindNotes(DeclaredStack stack, IEnumerable<StoredRegistryLogin> logins)
    {
        if (logins.Any(login => login.Host == ImageReferenceParser.DefaultHost) || CountDailyChecks(stack) == 0)
            yield break;
        var checks = stack.ReadOthers().Prepend(stack).Sum(CountDailyChecks) / WindowsPerDay;
        if (checks > MaxPulls)
            yield return $"The cluster would ask Docker Hub for new images {checks} times in {WindowHours} hours, and it allows {MaxPulls} pulls without a login. Then no node can pull from it. Choose a rarer schedule in x-gantry.image_update, or run 'gantry registry login'.";
    }

    // Services that follow one tag share a check.
    private static int CountDailyChecks(DeclaredStack stack)
    {
        if (HasLogin(stack, stack.Name) || HasLogin(stack, owner: null))
            return 0;
        return stack
            .Services.Where(service => service.FileSpec.ImageUpdate is not null && IsHubTag(service.Container.Image))
            .GroupBy(service => service.Container.Image, service => service.FileSpec.ImageUpdate!.Schedule)
            .Sum(schedules => schedules.Max(CountDailyRuns));
    }

    private static bool HasLogin(DeclaredStack stack, string? owner) =>
        stack.State.FindByName<StoredRegistryLogin>(
            StoredRegistryLogin.FormatName(owner, ImageReferenceParser.DefaultHost)
        )
            is not null;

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
