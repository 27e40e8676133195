DO $outbox$
DECLARE old name;
BEGIN
IF to_regclass('public.eventlog_outbox') IS NULL THEN
IF to_regtype('public.eventlog_outbox_topic') IS NULL THEN
  CREATE DOMAIN public.eventlog_outbox_topic AS text
    CHECK (VALUE ~ '^[a-zA-Z0-9._-]+$' AND length(VALUE) <= 249 AND VALUE !~ '^(__|\.\.?$)');
  CREATE DOMAIN public.eventlog_outbox_headers AS jsonb CHECK (jsonb_typeof(VALUE) = 'object');
  CREATE DOMAIN public.eventlog_outbox_moment AS timestamptz CHECK (VALUE BETWEEN '1970-01-01Z' AND '9999-12-31Z');
END IF;
CREATE TABLE public.eventlog_outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  token uuid NOT NULL DEFAULT gen_random_uuid(),
  commit_number bigint,
  topic public.eventlog_outbox_topic NOT NULL,
  key text,
  value text,
  headers public.eventlog_outbox_headers,
  timestamp public.eventlog_outbox_moment NOT NULL DEFAULT now(),
  key_bytes bytea,
  value_bytes bytea,
  headers_bytes bytea[]
);
CREATE UNIQUE INDEX ON public.eventlog_outbox (coalesce(commit_number, id), id);
BEGIN
  DROP SEQUENCE IF EXISTS public.eventlog_outbox_commits;
  EXECUTE format('ALTER SEQUENCE %s RENAME TO %I', pg_get_serial_sequence('public.eventlog_outbox', 'id'),
                 split_part('public.eventlog_outbox', '.', 2) || '_commits');
EXCEPTION WHEN dependent_objects_still_exist THEN  -- it is that of a table that was renamed
END;
END IF;
IF (SELECT is_quick::bool FROM (
SELECT EXISTS (SELECT FROM pg_index WHERE indrelid = 'public.eventlog_outbox'::regclass AND
               pg_get_expr(indexprs, indrelid) = 'COALESCE(commit_number, id)')::text AS is_quick,
       EXISTS (SELECT FROM pg_trigger WHERE tgrelid = 'public.eventlog_outbox'::regclass AND
               tgname = 'number_at_commit' AND tgenabled IN ('O', 'A'))::text) AS it) THEN
EXECUTE format($function$
CREATE OR REPLACE FUNCTION public.eventlog_outbox_number() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$
#variable_conflict use_variable
DECLARE
  given pg_catalog.text := pg_catalog.current_setting('eventlog.public.eventlog_outbox', true);
  number bigint;
BEGIN
  IF given OPERATOR(pg_catalog.<>) '' THEN
    number := given;
  ELSIF pg_catalog.pg_sequence_last_value(%1$L) OPERATOR(pg_catalog.=) NEW.id THEN
    given := pg_catalog.set_config('eventlog.public.eventlog_outbox', NEW.id::pg_catalog.text, true);
    RETURN NULL;
  ELSE
    number := pg_catalog.nextval(%1$L);
    given := pg_catalog.set_config('eventlog.public.eventlog_outbox', number::pg_catalog.text, true);
  END IF;
  UPDATE public.eventlog_outbox SET commit_number = number WHERE ctid OPERATOR(pg_catalog.=) NEW.ctid;
  IF NOT FOUND THEN  -- the transaction has changed it since
    UPDATE public.eventlog_outbox SET commit_number = number WHERE id OPERATOR(pg_catalog.=) NEW.id;
  END IF;
  RETURN NULL;
END $$
$function$, pg_get_serial_sequence('public.eventlog_outbox', 'id'));
ELSE
CREATE SEQUENCE IF NOT EXISTS public.eventlog_outbox_commits;
CREATE OR REPLACE FUNCTION public.eventlog_outbox_number() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
#variable_conflict use_variable
DECLARE
  number bigint := nullif(current_setting('eventlog.public.eventlog_outbox', true), '');
BEGIN
  IF number IS NULL THEN
    number := nextval('public.eventlog_outbox_commits');
    PERFORM set_config('eventlog.public.eventlog_outbox', number::text, true);
  END IF;
  UPDATE public.eventlog_outbox SET commit_number = number WHERE ctid = NEW.ctid;
  IF NOT FOUND THEN  -- the transaction has changed it since
    UPDATE public.eventlog_outbox SET commit_number = number WHERE id = NEW.id;
  END IF;
  RETURN NULL;
END $$;
END IF;
CREATE SEQUENCE IF NOT EXISTS public.eventlog_outbox_batches MINVALUE 0 START 0;
REVOKE ALL ON FUNCTION public.eventlog_outbox_number FROM PUBLIC;
DROP TRIGGER IF EXISTS number_at_commit ON public.eventlog_outbox;
CREATE CONSTRAINT TRIGGER number_at_commit AFTER INSERT ON public.eventlog_outbox
  DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION public.eventlog_outbox_number();
END $outbox$;
