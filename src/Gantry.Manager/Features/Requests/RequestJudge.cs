using Gantry.Manager.State;
using Gantry.Model.Ingress;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Requests;

/// <summary>Compares the requests to the new tasks of one update with those to its old tasks (decision 0077). It has no clock or store.</summary>
internal sealed class RequestJudge(RequestLimit limit, RequestCheck check)
{
    private const int MinRequests = 10;
    private const int MinOldRequests = 3;

    /// <summary>Earlier rounds are forgotten while the later ones have this many, so that a canary is judged by its recent requests.</summary>
    private const int EnoughRequests = 50;
    private const int MaxRounds = 1_000;

    /// <summary>In standard errors of the difference between the two shares.</summary>
    private const double MinSignificance = 3;

    /// <summary>A program may answer 503 for a moment after its start.</summary>
    private static readonly TimeSpan MinErrorTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MinWindow = TimeSpan.FromSeconds(10);

    /// <summary>Errors that begin later than this after the old tasks' last success may have another cause.</summary>
    private static readonly TimeSpan MaxHandoverGap = TimeSpan.FromSeconds(2);

    private readonly List<Round> _before = [];
    private readonly List<Round> _rounds = [];
    private DateTimeOffset? _oldWorkedAt;

    public RequestCheck Check { get; private set; } = check;

    /// <summary>Adds the requests since the last call.</summary>
    /// <param name="visitors">Those to the new tasks, by group of visitors.</param>
    /// <param name="old">Those to the old tasks.</param>
    public void Add(DateTimeOffset now, IReadOnlyList<RequestCount> visitors, RequestCount old)
    {
        Record(new(now, visitors, old));
        var groups = _rounds
            .SelectMany(round => round.Visitors.Index())
            .GroupBy(group => group.Index, group => group.Item)
            .Select(RequestCount.Sum)
            .ToList();
        var (next, previous) = (RequestCount.Sum(groups), GetOldRequests());
        Check = Check with
        {
            IsJudged = Check.IsJudged || next.Requests >= MinRequests,
            AwaitsRequests = _before.Count > 0 && _rounds.Count == 0,
            ErrorsSince = ExceedsLimit(groups) && IsWorse(next, previous) ? Check.ErrorsSince ?? now : null,
        };
        if (now - Check.ErrorsSince >= MinErrorTime && next.Failures >= MinRequests && IsCertain(next, previous))
            Check = Check with
            {
                Failure = Check.Failure ?? $"The new tasks have failed {next}, and the old ones {previous}.",
            };
    }

    private static bool IsWorse(RequestCount next, RequestCount previous) =>
        previous.Requests < MinOldRequests || next.GetErrorRate() > 2 * previous.GetErrorRate();

    private void Record(Round round)
    {
        if (round.Old.Requests > round.Old.Failures)
            _oldWorkedAt = round.At;
        if (round.Requests + round.Old.Requests == 0)
            return;
        if (round.Requests + _rounds.Count == 0)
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
                && _rounds.Skip(1).Sum(later => later.Requests) >= EnoughRequests
            )
        )
            _rounds.RemoveAt(0);
    }

    // An old task stops at once when a health check of its successor passes. Its last seconds count then.
    private RequestCount GetOldRequests()
    {
        var beside = RequestCount.Sum(_rounds.Select(round => round.Old));
        return beside.Requests >= MinOldRequests
            ? beside
            : RequestCount.Sum(_before.Concat(_rounds).Select(round => round.Old));
    }

    // One visitor who provokes errors is left out, unless nobody else has come.
    private bool ExceedsLimit(List<RequestCount> groups)
    {
        var others = RequestCount.Sum(groups.OrderByDescending(group => group.Failures).Skip(1));
        return (others.Requests > 0 ? others : RequestCount.Sum(groups)).GetErrorRate() > limit.MaxErrorRate;
    }

    private bool IsCertain(RequestCount next, RequestCount previous)
    {
        if (limit.Watch is null)
            return previous.Requests >= MinOldRequests && Check.ErrorsSince - _oldWorkedAt <= MaxHandoverGap;
        if (previous.Failures == 0)
            return true;
        // The z-test for two proportions.
        var rate = RequestCount.Sum([next, previous]).GetErrorRate();
        return next.GetErrorRate() - previous.GetErrorRate()
            > MinSignificance * Math.Sqrt(rate * (1 - rate) * ((1.0 / next.Requests) + (1.0 / previous.Requests)));
    }

    private sealed record Round(DateTimeOffset At, IReadOnlyList<RequestCount> Visitors, RequestCount Old)
    {
        public long Requests { get; } = Visitors.Sum(group => group.Requests);
    }
}
