using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Orchestration.Usage;

namespace Gantry.Manager.Features.Apps.Requests;

/// <summary>Compares the requests to the new tasks of one update with those to its old tasks (decision 0077). It has no clock or store.</summary>
/// <remarks>
/// <list type="number">
/// <item>New tasks are suspected if they fail too many requests and clearly more than the old ones, or answer none.</item>
/// <item>A suspicion holds the update for as long as new evidence arrives, up to a limit.</item>
/// <item>It fails the update once it has lasted, rests on enough requests, and cannot have another cause.</item>
/// </list>
/// </remarks>
internal sealed class RequestJudge(RequestLimit limit, RequestCheck check)
{
    private const int MinRequests = 10;
    private const int MinOldRequests = 3;

    /// <summary>Earlier rounds are forgotten while the later ones have this many, so that a canary is judged by its recent requests.</summary>
    private const int EnoughRequests = 50;
    private const int MaxRounds = 1_000;

    /// <summary>In standard errors of the difference between the two shares.</summary>
    private const double MinSignificance = 3;

    private const string Advice =
        "If the program needs time to warm up, give it a health check. To skip this test, set x-gantry.release.max_error_rate to off.";

    /// <summary>A program may answer 503 for a moment after its start.</summary>
    private static readonly TimeSpan MinErrorTime = TimeSpan.FromSeconds(5);

    /// <summary>A server may accept connections while it loads its program. nginx waits as long for a response.</summary>
    private static readonly TimeSpan MinSilence = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan MinWindow = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan EvidenceWait = TimeSpan.FromSeconds(10);

    /// <summary>A suspicion that begins later than this after the old tasks' last success may have another cause.</summary>
    private static readonly TimeSpan MaxHandoverGap = TimeSpan.FromSeconds(2);

    private readonly List<RequestRound> _before = [];
    private readonly List<RequestRound> _rounds = [];
    private DateTimeOffset? _oldWorkedAt;
    private DateTimeOffset? _suspectedSince;
    private DateTimeOffset? _errorsSince;
    private DateTimeOffset? _incompleteSince;
    private DateTimeOffset? _evidenceAt;
    private long _unanswered;

    public RequestCheck Check { get; private set; } = check;

    public void Add(RequestRound round)
    {
        Record(round);
        var (next, previous) = (RequestCount.Sum(_rounds.Select(kept => kept.NewTotal)), GetOldRequests());
        _errorsSince = ExceedsLimit(next) && IsWorse(next, previous) ? _errorsSince ?? round.At : null;
        _suspectedSince = _errorsSince is not null || round.Unanswered > 0 ? _suspectedSince ?? round.At : null;
        _incompleteSince = round.IsIncomplete ? _incompleteSince ?? round.At : null;
        RecordEvidence(round, next);
        Check = Check with
        {
            IsJudged = Check.IsJudged || next.Requests >= MinRequests,

            HoldsUntil = new[] { _evidenceAt, _incompleteSince }.Max() + EvidenceWait,
            Failure = Check.Failure ?? FindFailure(round, next, previous),
        };
    }

    private static bool IsWorse(RequestCount next, RequestCount previous) =>
        previous.Requests < MinOldRequests || next.GetErrorRate() > 2 * previous.GetErrorRate();

    private void Record(RequestRound round)
    {
        if (round.OldTotal.Requests > round.OldTotal.Failures)
            _oldWorkedAt = round.At;
        if (round.NewTotal.Requests + round.OldTotal.Requests == 0)
            return;
        if (round.NewTotal.Requests + _rounds.Count == 0)
        {
            _before.RemoveAll(earlier => round.At - earlier.At > MinErrorTime);
            _before.Add(round);
            return;
        }

        _rounds.Add(round);
        while (
            _rounds.Count > MaxRounds
            || (
                round.At - _rounds[0].At > (limit.Watch ?? MinWindow)
                && _rounds.Skip(1).Sum(later => later.NewTotal.Requests) >= EnoughRequests
            )
        )
            _rounds.RemoveAt(0);
    }

    private void RecordEvidence(RequestRound round, RequestCount next)
    {
        var isNew = round.Unanswered > _unanswered || (round.NewTotal.Failures > 0 && next.Failures <= MinRequests);
        _unanswered = round.Unanswered;
        if (_suspectedSince is null)
            _evidenceAt = null;
        else if (_evidenceAt is null || _errorsSince == round.At)
            _evidenceAt = round.At;
        // Each change is stored, so it is not renewed in each round.
        else if (isNew && round.At - _evidenceAt >= EvidenceWait / 5 && round.At - _suspectedSince <= MinSilence)
            _evidenceAt = round.At;
    }

    private string? FindFailure(RequestRound round, RequestCount next, RequestCount previous)
    {
        if (round.At - _errorsSince >= MinErrorTime && next.Failures >= MinRequests && IsCertain(next, previous))
            return $"The new tasks have failed {next}, and the old ones {previous}. {Advice}";
        return
            round.At - _suspectedSince >= MinSilence && round.Unanswered >= MinRequests && HaveOldTasksWorked(previous)
            ? $"The new tasks have answered none of {round.Unanswered} requests in {MinSilence.TotalSeconds:0} s. {Advice}"
            : null;
    }

    // An old task stops at once when a health check of its successor passes. Its last seconds count then.
    private RequestCount GetOldRequests()
    {
        var beside = RequestCount.Sum(_rounds.Select(round => round.OldTotal));
        return beside.Requests >= MinOldRequests
            ? beside
            : RequestCount.Sum(_before.Concat(_rounds).Select(round => round.OldTotal));
    }

    // The visitor with most errors may provoke them, and is left out: unless nobody else has come, or the old tasks
    // serve this visitor well at the same time.
    private bool ExceedsLimit(RequestCount next)
    {
        if (next.Failures == 0)
            return false;
        var (worst, worstOnOld) = Enumerable
            .Range(0, _rounds[0].New.Count)
            .Select(group =>
                (
                    New: RequestCount.Sum(_rounds.Select(round => round.New[group])),
                    Old: RequestCount.Sum(_rounds.Select(round => round.Old[group]))
                )
            )
            .MaxBy(group => group.New.Failures);
        var isAlone =
            worst.Requests + worstOnOld.Requests
            == _rounds.Sum(round => round.NewTotal.Requests + round.OldTotal.Requests);
        var isServedByOld = worstOnOld.Requests >= MinOldRequests && IsWorse(worst, worstOnOld);
        var counted =
            isAlone || isServedByOld ? next : new(next.Requests - worst.Requests, next.Failures - worst.Failures);
        return counted.GetErrorRate() > limit.MaxErrorRate;
    }

    private bool HaveOldTasksWorked(RequestCount previous) =>
        previous.Requests >= MinOldRequests && _suspectedSince - _oldWorkedAt <= MaxHandoverGap;

    private bool IsCertain(RequestCount next, RequestCount previous)
    {
        if (limit.Watch is null)
            return HaveOldTasksWorked(previous);
        if (previous.Failures == 0)
            return true;
        // The z-test for two proportions.
        var rate = RequestCount.Sum([next, previous]).GetErrorRate();
        return next.GetErrorRate() - previous.GetErrorRate()
            > MinSignificance * Math.Sqrt(rate * (1 - rate) * ((1.0 / next.Requests) + (1.0 / previous.Requests)));
    }
}
