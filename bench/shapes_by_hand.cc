/*
 * Three jobs of shapes/ by hand: what the engine's are measured against.
 *
 *     shapes_by_hand traces|trips|scrub INPUT_FILE OUTPUT_FILE
 *
 * Each line is walked once with simdjson, its fields in any order, and the rows are the scripts'.
 * One thread does all of it, since that takes the least CPU time. What it leaves out is what the
 * engine is there for: scripts, restarts, input that goes on. A bad or late line ends it.
 */
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <map>
#define NDEBUG /* as the engine: without simdjson's own assertions */
#include <simdjson.h>
#include <string>
#include <string_view>
#include <unistd.h>
#include <unordered_map>
#include <vector>

namespace
{

using simdjson::ondemand::document;
using simdjson::ondemand::field;
using simdjson::ondemand::json_type;
using simdjson::ondemand::object;
using simdjson::ondemand::raw_json_string;
using simdjson::ondemand::value;
using std::string_view;

constexpr size_t kBlockBytes = size_t{1} << 18;
constexpr int64_t kDelayMs = 10000;

[[noreturn]] void die(const char *what)
{
    perror(what);
    exit(1);
}

/* The name has no escapes, and the input is padded. */
template <size_t N> bool is(raw_json_string key, const char (&name)[N])
{
    return memcmp(key.raw(), name, N - 1) == 0 && key.raw()[N - 1] == '"';
}

/* A string as it is written, without its quotes. It points into the line. */
string_view text_of(value &v)
{
    string_view token = v.raw_json_token();
    if (token[0] != '"') {
        throw simdjson::simdjson_error(simdjson::INCORRECT_TYPE);
    }
    return token.substr(1, token.rfind('"') - 1);
}

struct Output {
    int fd = -1;
    std::vector<char> bytes = std::vector<char>(4 * kBlockBytes); /* a block, and a longest row */
    char *end = bytes.data();

    Output &operator<<(string_view text)
    {
        end = static_cast<char *>(mempcpy(end, text.data(), text.size()));
        return *this;
    }

    template <typename T, typename = std::enable_if_t<std::is_arithmetic_v<T>>>
    Output &operator<<(T number)
    {
        end = std::to_chars(end, end + 32, number).ptr;
        return *this;
    }

    void flush()
    {
        if (write(fd, bytes.data(), end - bytes.data()) != end - bytes.data()) {
            die("output");
        }
        end = bytes.data();
    }

    void end_row()
    {
        *end++ = '\n';
        if (end >= bytes.data() + kBlockBytes) {
            flush();
        }
    }
} out;

/* Calls `close` with the watermark whenever that has moved by a second. */
struct Watermark {
    int64_t ms = 0;

    template <typename Close> void follow(int64_t ts, Close close)
    {
        if (ts < ms) {
            throw std::runtime_error("a late record");
        }
        if (ts - kDelayMs >= ms + 1000) {
            ms = ts - kDelayMs;
            close(ms);
        }
    }
};

/* --- traces --- */

struct Traces {
  private:
    static constexpr int64_t kGapMs = 30000;

    struct Session {
        int64_t first = 0, last = 0, spans = 1, errors = 0, slowest_us = 0;
        uint64_t services = 0; /* a bit for each of `services` */
    };
    using Sessions = std::unordered_multimap<std::string, Session>;

    Sessions sessions;
    /* By the second in which they may end. A session that has grown meanwhile is filed again. */
    std::map<int64_t, std::vector<Sessions::value_type *>> ends;
    std::vector<std::string> services;
    std::string trace;
    Watermark watermark;

    uint64_t bit_of(string_view service)
    {
        size_t at = std::find(services.begin(), services.end(), service) - services.begin();
        if (at == 64) {
            throw std::runtime_error("more than 64 services");
        }
        if (at == services.size()) {
            services.emplace_back(service);
        }
        return uint64_t{1} << at;
    }

    static bool has_failed(value &attributes)
    {
        for (object attribute : attributes.get_array()) {
            value key = attribute["key"];
            if (text_of(key) == "http.status_code") {
                return int64_t(attribute["value"]) >= 500;
            }
        }
        return false;
    }

    void file(Sessions::value_type &session)
    {
        ends[(session.second.last + kGapMs) / 1000].push_back(&session);
    }

    /* The gap is longer than the delay, so no span can join two sessions. */
    void add(const Session &span)
    {
        static_assert(kGapMs > kDelayMs + 1000);
        for (auto [at, end] = sessions.equal_range(trace); at != end; ++at) {
            Session &s = at->second;
            if (span.first <= s.last + kGapMs && span.first >= s.first - kGapMs) {
                s = {std::min(s.first, span.first),
                     std::max(s.last, span.last),
                     s.spans + 1,
                     s.errors + span.errors,
                     std::max(s.slowest_us, span.slowest_us),
                     s.services | span.services};
                return;
            }
        }
        file(*sessions.emplace(trace, span));
    }

    void finish(Sessions::value_type *session)
    {
        const auto &[key, s] = *session;
        out << "[\"" << key << "\",{\"errors\":" << s.errors
            << ",\"services\":" << __builtin_popcountll(s.services)
            << ",\"slowest_us\":" << s.slowest_us << ",\"spans\":" << s.spans
            << "},{\"start_ms\":" << s.first << ",\"end_ms\":" << s.last + kGapMs << "}]";
        out.end_row();
        auto at = sessions.find(key);
        while (&*at != session) {
            ++at;
        }
        sessions.erase(at);
    }

  public:
    void take(object record)
    {
        Session span;
        for (field f : record) {
            raw_json_string key = f.key();
            if (is(key, "trace_id")) {
                trace = text_of(f.value());
            } else if (is(key, "ts")) {
                span.first = span.last = int64_t(f.value());
            } else if (is(key, "duration_us")) {
                span.slowest_us = int64_t(f.value());
            } else if (is(key, "resource")) {
                value service = f.value()["service"];
                span.services = bit_of(text_of(service));
            } else if (is(key, "attributes")) {
                span.errors = has_failed(f.value());
            }
        }
        watermark.follow(span.first, [this](int64_t ms) { close(ms); });
        add(span);
    }

    void close(int64_t ms)
    {
        for (; !ends.empty() && ends.begin()->first < ms / 1000; ends.erase(ends.begin())) {
            for (Sessions::value_type *session : ends.begin()->second) {
                if (session->second.last + kGapMs < ms) {
                    finish(session);
                } else {
                    file(*session);
                }
            }
        }
    }
};

/* --- trips --- */

struct Trips {
  private:
    struct Trip {
        bool is_open = false;
        int64_t start = 0, top = 0;
        double km = 0, lat = 0, lon = 0;
    };
    using Vehicles = std::unordered_map<std::string, Trip>;

    struct Position {
        Vehicles::value_type *vehicle = nullptr;
        int64_t ts = 0, speed = 0;
        double lat = 0, lon = 0;
    };

    static constexpr int64_t kHeldMs = 1 << 14; /* longer than any position waits */

    Vehicles vehicles;
    /* A ring with the positions of each millisecond, so nothing needs to be sorted. */
    std::vector<std::vector<Position>> held{kHeldMs};
    int64_t held_from = 0;
    std::string name;
    Watermark watermark;

    static double km_between(const Trip &a, const Position &b)
    {
        constexpr double kRadians = M_PI / 180;
        double north = sin((b.lat - a.lat) * kRadians / 2);
        double east = sin((b.lon - a.lon) * kRadians / 2);
        double h = north * north + cos(a.lat * kRadians) * cos(b.lat * kRadians) * east * east;
        return 12742 * asin(sqrt(std::min(h, 1.0)));
    }

    static void follow(const Position &p)
    {
        auto &[vehicle, trip] = *p.vehicle;
        if (p.speed > 0 && trip.is_open) {
            double km = trip.km + km_between(trip, p);
            trip = {true, trip.start, std::max(trip.top, p.speed), km, p.lat, p.lon};
        } else if (p.speed > 0) {
            trip = {true, p.ts, p.speed, 0, p.lat, p.lon};
        } else if (trip.is_open) {
            out << "{\"km\":" << trip.km << ",\"start\":" << trip.start << ",\"stop\":" << p.ts
                << ",\"top\":" << trip.top << ",\"vehicle\":\"" << vehicle << "\"}";
            out.end_row();
            trip.is_open = false;
        }
    }

  public:
    void take(object record)
    {
        Position p;
        for (field f : record) {
            raw_json_string key = f.key();
            if (is(key, "vehicle")) {
                name = text_of(f.value());
            } else if (is(key, "ts")) {
                p.ts = int64_t(f.value());
            } else if (is(key, "lat")) {
                p.lat = double(f.value());
            } else if (is(key, "lon")) {
                p.lon = double(f.value());
            } else if (is(key, "speed")) {
                p.speed = int64_t(f.value());
            }
        }
        p.vehicle = &*vehicles.try_emplace(name).first;
        watermark.follow(p.ts, [this](int64_t ms) { close(ms); });
        held[p.ts % kHeldMs].push_back(p);
    }

    void close(int64_t ms)
    {
        for (int64_t at = held_from; at < std::min(ms, held_from + kHeldMs); at++) {
            std::vector<Position> &due = held[at % kHeldMs];
            std::for_each(due.begin(), due.end(), follow);
            due.clear();
        }
        held_from = ms;
    }
};

/* --- scrub --- */

/* What is not edited is copied from the line, in as few pieces as can be. */
struct Scrub {
  private:
    const char *copied = nullptr; /* the line is in the output up to here */

    void copy_until(const char *at)
    {
        out << string_view(copied, at - copied);
        copied = at;
    }

    /* Writes the line up to a string's text, and leaves that text out. */
    string_view cut_text(value &v)
    {
        string_view text = text_of(v);
        copy_until(text.data());
        copied += text.size();
        return text;
    }

    /* Leaves out a field, with the comma before it, or else with the one after it. */
    void remove(raw_json_string key, value &v)
    {
        copy_until(key.raw() - 1);
        string_view json = simdjson::to_json_string(v);
        copied = json.data() + json.size();
        while (out.end[-1] != ',' && out.end[-1] != '{') {
            out.end--;
        }
        if (out.end[-1] == ',') {
            out.end--;
        } else {
            copied += strspn(copied, ", \t");
        }
    }

    void edit_user(object user)
    {
        for (field f : user) {
            raw_json_string key = f.key();
            if (is(key, "email")) {
                remove(key, f.value());
            } else if (is(key, "address")) {
                value country = f.value()["country"];
                for (char c : cut_text(country)) {
                    *out.end++ = c >= 'a' && c <= 'z' ? c - 'a' + 'A' : c;
                }
            }
        }
    }

    /* @return the cents */
    int64_t edit_payment(object payment)
    {
        int64_t cents = 0;
        for (field f : payment) {
            if (is(f.key(), "card")) {
                string_view card = cut_text(f.value());
                out << card.substr(card.size() - std::min<size_t>(card.size(), 4));
            } else if (is(f.key(), "cents")) {
                cents = int64_t(f.value());
            }
        }
        return cents;
    }

  public:
    void take(object order, string_view line)
    {
        int64_t cents = 0;
        copied = line.data();
        for (field f : order) {
            raw_json_string key = f.key();
            if (is(key, "user")) {
                edit_user(f.value());
            } else if (is(key, "payment")) {
                cents = edit_payment(f.value());
            } else if (is(key, "status") || is(key, "is_large") || is(key, "debug")) {
                remove(key, f.value());
            }
        }
        copy_until(line.data() + line.rfind('}'));
        out << ",\"is_large\":" << (cents >= 50000 ? "true" : "false")
            << ",\"status\":\"exported\"}";
        out.end_row();
    }
};

/* --- the input --- */

template <typename Take> void each_record(const char *path, Take take)
{
    int fd = open(path, O_RDONLY);
    if (fd < 0) {
        die(path);
    }
    simdjson::ondemand::parser json;
    std::vector<char> buffer(2 * kBlockBytes + simdjson::SIMDJSON_PADDING);
    size_t held = 0;
    while (ssize_t got = read(fd, buffer.data() + held, kBlockBytes)) {
        if (got < 0) {
            die(path);
        }
        string_view left(buffer.data(), held + static_cast<size_t>(got));
        for (size_t size = left.find('\n'); size != left.npos; size = left.find('\n')) {
            document record = json.iterate(left.data(), size, size + simdjson::SIMDJSON_PADDING);
            take(record.get_object(), left.substr(0, size));
            left.remove_prefix(size + 1);
        }
        held = left.size();
        if (held > kBlockBytes) {
            throw std::runtime_error("a line is too long");
        }
        memmove(buffer.data(), left.data(), held);
    }
    close(fd);
}

template <typename Job> void run_in_event_time(const char *path)
{
    Job job;
    each_record(path, [&job](object record, string_view) { job.take(record); });
    job.close(INT64_MAX);
}

} // namespace

int main(int argc, char **argv)
try {
    string_view name = argc == 4 ? argv[1] : "";
    if (name != "traces" && name != "trips" && name != "scrub") {
        fprintf(stderr, "usage: shapes_by_hand traces|trips|scrub INPUT_FILE OUTPUT_FILE\n");
        return 2;
    }
    out.fd = open(argv[3], O_WRONLY | O_CREAT | O_TRUNC, 0666);
    if (out.fd < 0) {
        die(argv[3]);
    }
    if (name == "traces") {
        run_in_event_time<Traces>(argv[2]);
    } else if (name == "trips") {
        run_in_event_time<Trips>(argv[2]);
    } else {
        Scrub job;
        each_record(argv[2], [&job](object order, string_view line) { job.take(order, line); });
    }
    out.flush();
    if (fsync(out.fd) != 0) {
        die(argv[3]);
    }
    return 0;
} catch (const std::exception &e) {
    fprintf(stderr, "shapes_by_hand: %s\n", e.what());
    return 1;
}
